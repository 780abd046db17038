/** The command {@code demo}, and the company that it invents. */
@NullMarked
package io.blockdb.cli.demo;

import org.jspecify.annotations.NullMarked;
