package io.blockdb.system.years;

import io.blockdb.system.fixtures.Launched;
import java.nio.file.Files;
import java.nio.file.Path;

/** The two distributions of BlockDB that the company installs. */
enum Release {
    PREVIOUS(System.getProperty("blockdb.previous", "")),
    CURRENT(Path.of(Launched.CLI).getParent().getParent().toString());

    private final String home;

    Release(String home) {
        this.home = home;
    }

    boolean isInstalled() {
        return Path.of(home).isAbsolute() && Files.isExecutable(Path.of(program("blockdb-server")));
    }

    String program(String name) {
        return home + "/bin/" + name;
    }
}
