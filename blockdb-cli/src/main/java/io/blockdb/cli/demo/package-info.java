/**
 * The command {@code demo}, which runs a server with the accounts of a fictional company, or loads them into an
 * existing server.
 *
 * <p>{@link DemoCommand} is the entry point. {@link DemoCompany} generates the routine data, and {@link DemoDataWriter}
 * writes it as the principals in {@link DemoUsers}, together with incidents for an auditor to find. In a new data
 * directory, {@link DemoClock} spreads the entries over a simulated year.
 */
@NullMarked
package io.blockdb.cli.demo;

import org.jspecify.annotations.NullMarked;
