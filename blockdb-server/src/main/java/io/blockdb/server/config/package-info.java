/**
 * The server's configuration. Each class such as {@link io.blockdb.server.config.LimitSettings} declares the settings
 * of one section of the TOML file, and {@code Settings} lists them all. The command-line flags, environment variables,
 * help texts and shipped configuration file are generated from those declarations.
 *
 * <p>{@link io.blockdb.server.config.ConfigReader} merges flags, environment and file, in that order of precedence.
 * Each setting's type validates its value, and {@code ConfigConstraints} checks combinations. Errors are collected, and
 * reported together in a {@code ConfigException}.
 *
 * <p>The rest of the server reads the values from the immutable {@link io.blockdb.server.config.ServerConfig}.
 * {@code FileDescriptorBudget} and {@code NetworkExposure} derive limits and warnings from it.
 */
@NullMarked
package io.blockdb.server.config;

import org.jspecify.annotations.NullMarked;
