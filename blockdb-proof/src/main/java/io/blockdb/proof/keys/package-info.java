/**
 * The key list: the file in which the owner of a database names the keys that count, and ends those that are retired.
 * LEDGER.md defines it, in the section Key list.
 */
@NullMarked
package io.blockdb.proof.keys;

import org.jspecify.annotations.NullMarked;
