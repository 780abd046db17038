/** What the tests of all modules share: seeds, samples, ports, other programs, and the check of the API. */
@NullMarked
package io.blockdb.testing;

import org.jspecify.annotations.NullMarked;
