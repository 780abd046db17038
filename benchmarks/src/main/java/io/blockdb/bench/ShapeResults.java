package io.blockdb.bench;

import java.util.List;
import java.util.Map;

/**
 * Results of the shape benchmark.
 *
 * @param machine the machine
 * @param parameters the parameters, as on the command line
 * @param results all results
 * @param start the time of a command
 * @param failures descriptions of failed runs
 */
record ShapeResults(
        Machine machine,
        Map<String, String> parameters,
        List<ShapeResult> results,
        CommandStart start,
        List<String> failures) {}
