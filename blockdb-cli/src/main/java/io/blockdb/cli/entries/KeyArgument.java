package io.blockdb.cli.entries;

import picocli.CommandLine.Parameters;

/** The mixin for a required argument KEY. */
final class KeyArgument extends EncodedKey {
    @Parameters(index = "0", paramLabel = "KEY", description = "The key: text, 1 to 64,000 bytes of UTF-8.")
    private String written;

    @Override
    String written() {
        return written;
    }
}
