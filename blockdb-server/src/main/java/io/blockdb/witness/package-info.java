/** A witness for logs (C2SP tlog-witness): its requests, its rules and its files. It knows no network. Not API. */
@NullMarked
package io.blockdb.witness;

import org.jspecify.annotations.NullMarked;
