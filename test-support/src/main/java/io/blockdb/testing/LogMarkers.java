package io.blockdb.testing;

import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestWatcher;

/** Marks in the log of a class where each test starts, and where one fails. The gates print what precedes a failure. */
public final class LogMarkers implements BeforeEachCallback, TestWatcher {
    /** Called by JUnit, which finds this class through META-INF/services. */
    public LogMarkers() {}

    @Override
    public void beforeEach(ExtensionContext context) {
        System.err.println("--- started: " + context.getRequiredTestMethod().getName());
    }

    @Override
    public void testFailed(ExtensionContext context, Throwable cause) {
        System.err.println("--- failed: " + context.getRequiredTestMethod().getName());
    }
}
