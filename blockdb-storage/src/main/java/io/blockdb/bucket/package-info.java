/** Objects that are written once, in an S3 bucket or a directory. This package is not API. */
@NullMarked
package io.blockdb.bucket;

import org.jspecify.annotations.NullMarked;
