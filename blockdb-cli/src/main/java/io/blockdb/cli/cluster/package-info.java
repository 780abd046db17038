/** The commands for a cluster and its members. */
@NullMarked
package io.blockdb.cli.cluster;

import org.jspecify.annotations.NullMarked;
