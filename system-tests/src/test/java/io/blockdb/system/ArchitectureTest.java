package io.blockdb.system;

import io.blockdb.testing.ModuleRules;
import org.junit.jupiter.api.Tag;

/** Keeps the test packages small. */
@Tag("gate")
class ArchitectureTest extends ModuleRules {}
