/**
 * Splits text into JSON objects, and builds record keys from their fields. The command line and the server share this
 * package, which is not public API.
 *
 * <p>{@link io.blockdb.imports.json.JsonInput} finds the boundaries of the objects without parsing them, so that one
 * malformed line does not affect the others. If the objects are wrapped in an enclosing object,
 * {@link io.blockdb.imports.json.EnvelopeInput} first extracts their array.
 * {@link io.blockdb.imports.json.ObjectParser} parses each object, and {@link io.blockdb.imports.json.KeyFields} builds
 * its key from a {@link io.blockdb.imports.json.KeyTemplate}.
 */
@NullMarked
package io.blockdb.imports.json;

import org.jspecify.annotations.NullMarked;
