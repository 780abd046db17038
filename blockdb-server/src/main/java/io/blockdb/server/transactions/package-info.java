/** The transactions that clients keep open between their requests. */
@NullMarked
package io.blockdb.server.transactions;

import org.jspecify.annotations.NullMarked;
