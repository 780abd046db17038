/** Writes the operations of a file in batches, or rehearses that. It is not API. */
@NullMarked
package io.blockdb.imports;

import org.jspecify.annotations.NullMarked;
