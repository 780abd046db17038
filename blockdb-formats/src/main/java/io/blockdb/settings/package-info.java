/**
 * Declarative settings, shared by the server and the command line. Both derive their options, environment variables,
 * help and error messages from these declarations. The package is not public API.
 *
 * <p>A {@code Setting} has a name, a {@code SettingType}, a default and a help text, and belongs to a
 * {@code SettingTable}, which is one section of the configuration file. {@code SettingTypes} provides the common types,
 * and {@code SettingValues} supplies the effective values. {@code DatabaseSettings} declares the storage engine's
 * settings, because both programs use them.
 *
 * <p>Every run of the command line loads these declarations, so they avoid lambdas, which are slow to link.
 */
@NullMarked
package io.blockdb.settings;

import org.jspecify.annotations.NullMarked;
