/** Reads and writes numbers, sizes and bytes as people do, and words their mistakes. It is not API. */
@NullMarked
package io.blockdb.text;

import org.jspecify.annotations.NullMarked;
