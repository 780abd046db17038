/** A database on a server, reached over HTTP. Loaded only if the user names a server. */
@NullMarked
package io.blockdb.cli.backend.remote;

import org.jspecify.annotations.NullMarked;
