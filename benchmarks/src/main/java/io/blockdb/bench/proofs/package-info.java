/** What proofs cost to make and to check. */
@NullMarked
package io.blockdb.bench.proofs;

import org.jspecify.annotations.NullMarked;
