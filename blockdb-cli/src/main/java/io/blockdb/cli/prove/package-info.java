/** The commands that make checkpoints, receipts and evidence files, and that manage the signing keys. */
@NullMarked
package io.blockdb.cli.prove;

import org.jspecify.annotations.NullMarked;
