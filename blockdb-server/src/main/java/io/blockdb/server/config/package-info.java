/**
 * The server's settings. A class such as {@link io.blockdb.server.config.LimitSettings} declares those of one table.
 * The flags, the variables, the help and the shipped file follow from the declarations. The rest of the server reads
 * the values from {@link io.blockdb.server.config.ServerConfig}.
 */
@NullMarked
package io.blockdb.server.config;

import org.jspecify.annotations.NullMarked;
