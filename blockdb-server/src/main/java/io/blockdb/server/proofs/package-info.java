/**
 * What is asked of whole ledgers: proofs, blocks, reports, erasures, backups and members. Each method checks the rights of
 * its caller, and works for one ledger and for shards.
 */
@NullMarked
package io.blockdb.server.proofs;

import org.jspecify.annotations.NullMarked;
