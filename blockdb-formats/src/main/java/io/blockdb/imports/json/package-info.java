/** Splits text into JSON objects and makes keys of their fields, for the command line and the server. It is not API. */
@NullMarked
package io.blockdb.imports.json;

import org.jspecify.annotations.NullMarked;
