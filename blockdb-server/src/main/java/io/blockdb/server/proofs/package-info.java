/** Makes proofs for all faces. Each method checks the rights of its caller, and works with shards. */
@NullMarked
package io.blockdb.server.proofs;

import org.jspecify.annotations.NullMarked;
