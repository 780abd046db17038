package io.blockdb.testing;

import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestPlan;

/** Keeps the AWS SDK from asking a cloud's metadata service, also when an IDE runs the tests without Maven's variables. */
public final class MetadataLookupOff implements TestExecutionListener {
    @Override
    public void testPlanExecutionStarted(TestPlan plan) {
        System.setProperty("aws.disableEc2Metadata", "true");
    }
}
