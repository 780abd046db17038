/** The command {@code init}, which prepares the folders of secure servers. */
@NullMarked
package io.blockdb.cli.init;

import org.jspecify.annotations.NullMarked;
