/** What all parts of a run share: rounds, the time limit, child processes and the file of results. */
@NullMarked
package io.blockdb.bench.run;

import org.jspecify.annotations.NullMarked;
