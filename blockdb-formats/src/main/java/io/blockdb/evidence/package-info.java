/**
 * Writes and checks evidence files (docs/internals/proof-files.md), for the server and the command line. It is not API.
 */
@NullMarked
package io.blockdb.evidence;

import org.jspecify.annotations.NullMarked;
