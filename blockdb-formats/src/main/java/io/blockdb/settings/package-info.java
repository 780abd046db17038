/**
 * Declares settings: name, type, default and help. The server and the command line make their options, variables, help
 * and error messages from these declarations. The settings of the engine are here, because both programs have them. It
 * is not API.
 *
 * <p>Every run of the command line loads this package. So it uses no lambdas, which take time to link.
 */
@NullMarked
package io.blockdb.settings;

import org.jspecify.annotations.NullMarked;
