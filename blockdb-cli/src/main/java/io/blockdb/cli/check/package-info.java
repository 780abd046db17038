/** Signing, receipts and verification. */
@NullMarked
package io.blockdb.cli.check;

import org.jspecify.annotations.NullMarked;
