/** A database as the commands use it, in a directory of this machine or on a server. */
@NullMarked
package io.blockdb.cli.backend;

import org.jspecify.annotations.NullMarked;
