package io.blockdb.testing;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Assumptions;

/**
 * A program that some tests need and that Maven cannot install. Without it such a test is skipped, and the build says
 * so at its end. If the variable {@value #REQUIRED} is set, as in continuous integration, the test fails instead.
 * The scripts in {@code .ci} install the programs that their tests need.
 */
public enum Program {
    CHROMIUM("chromium", List.of("chromium", "chromium-browser", "google-chrome"), "--version"),
    CURL("curl", List.of("curl"), "--version"),
    DPKG_DEB("dpkg", List.of("dpkg-deb"), "--version"),
    GCC("gcc libc6-dev", List.of("gcc"), "--version"),
    /** With the sources of sumdb. Debian's comes first, because its standard library is compiled already. */
    GO(
            "golang-go golang-golang-x-mod-dev",
            List.of("/usr/bin/go", "go"),
            "list",
            "/usr/share/gocode/src/golang.org/x/mod/sumdb/note/note.go"),
    /** Debian 12 lacks it. conda-forge has it. */
    GRPCURL("", List.of("grpcurl"), "-version"),
    LINTIAN("lintian", List.of("lintian"), "--version"),
    /** This package starts no service. Debian has the program on the PATH of root only. */
    MARIADB("mariadb-server-core", List.of("mariadbd", "/usr/sbin/mariadbd"), "--version"),
    /** Debian has it on the PATH of root only. */
    NGINX("nginx", List.of("nginx", "/usr/sbin/nginx"), "-v"),
    /** Old versions cannot check Ed25519 signatures as a browser does. */
    NODE("nodejs", List.of("node"), "-e", "require('crypto').webcrypto.subtle.generateKey('Ed25519', false, ['sign'])"),
    /** Version 3 is the first that has this list, and the first that checks Ed25519 signatures of files. */
    OPENSSL("openssl", List.of("openssl"), "list", "-providers"),
    /** Debian has it on the PATH of root only. */
    PGBOUNCER("pgbouncer", List.of("pgbouncer", "/usr/sbin/pgbouncer"), "--version"),
    /** Node.js with the package that drives Chromium. */
    PLAYWRIGHT("", List.of("node"), "-e", "require.resolve('playwright-core')") {
        @Override
        String advice() {
            return "Install Node.js, and run: npm ci";
        }
    },
    /** It knows the folder of the server's programs, which Debian keeps off the PATH. */
    POSTGRESQL("postgresql", List.of("pg_config"), "--bindir") {
        // The client library brings pg_config too, without a server.
        @Override
        boolean works(Path program) throws IOException, InterruptedException {
            Process process = trialOf(program).start();
            try (BufferedReader output = process.inputReader()) {
                String folder = output.readLine();
                return process.waitFor() == 0 && folder != null && Files.isExecutable(Path.of(folder, "initdb"));
            }
        }

        @Override
        String defect() {
            return "names no folder with initdb, so the server is missing";
        }
    },
    PROMTOOL("prometheus", List.of("promtool"), "--version"),
    PYTHON("python3", List.of("python3"), "-c", "import sys; sys.exit(sys.version_info < (3, 8))"),
    /** A Python that can run the client. */
    PYTHON_FOR_CLIENT("", List.of("python3"), "-c", "import cryptography, sys; sys.exit(sys.version_info < (3, 10))") {
        @Override
        String advice() {
            return "Put a Python with the packages of clients/python/environment.yml on the PATH";
        }
    },
    /** A Python that has Django and its driver for PostgreSQL. */
    PYTHON_WITH_DJANGO("python3-django python3-psycopg2", List.of("python3"), "-c", "import django, psycopg2"),
    REDIS_SERVER("redis-server", List.of("redis-server"), "--version"),
    /** The one of util-linux. That of BSD has other options. */
    SCRIPT("bsdutils", List.of("script"), "--version"),
    /** An S3 server. Debian 12 lacks it. conda-forge has it as seaweedfs. */
    SEAWEEDFS("", List.of("weed"), "version"),
    SHA256SUM("coreutils", List.of("sha256sum"), "--version"),
    /** Its tests also need pkcs11-tool, which has no option that succeeds without a token. */
    SOFTHSM("softhsm2 opensc", List.of("softhsm2-util"), "--version"),
    SQLITE3("sqlite3", List.of("sqlite3"), "--version"),
    /** The package of its HTTP destination brings the program. Debian has it on the PATH of root only. */
    SYSLOG_NG("syslog-ng-mod-http", List.of("syslog-ng", "/usr/sbin/syslog-ng"), "--version"),
    /** Debian 12 lacks it. conda-forge has it. */
    TRAEFIK("", List.of("traefik"), "version"),
    VAULT("", List.of("vault"), "version");

    private static final String REQUIRED = "BLOCKDB_REQUIRE_PROGRAMS";

    private final String debianPackage;

    @SuppressWarnings("ImmutableEnumChecker") // made by List.of
    private final List<String> names;

    @SuppressWarnings("ImmutableEnumChecker") // made by List.of
    private final List<String> trial;

    /** @param trial arguments with which a suitable version of the program succeeds */
    Program(String debianPackage, List<String> names, String... trial) {
        this.debianPackage = debianPackage;
        this.names = names;
        this.trial = List.of(trial);
    }

    /** Returns the path of the program, or ends the test. */
    public String require() throws IOException, InterruptedException {
        return require(System.getenv().getOrDefault("PATH", ""), System.getenv(REQUIRED) != null);
    }

    String require(String searchPath, boolean required) throws IOException, InterruptedException {
        List<Path> found = find(searchPath);
        for (Path candidate : found) {
            if (works(candidate)) {
                return candidate.toString();
            }
        }
        String reason = (found.isEmpty() ? names.get(0) + " is not on the PATH" : found.get(0) + " " + defect()) + ". "
                + advice();
        if (required) {
            throw new AssertionError(reason + " (this test may not be skipped, because " + REQUIRED + " is set)");
        }
        return Assumptions.abort(reason);
    }

    String defect() {
        return "is too old or does not work";
    }

    String advice() {
        return debianPackage.isEmpty()
                ? "Install it from conda-forge, or from its makers"
                : "On Debian or Ubuntu, run: apt-get install " + debianPackage;
    }

    private List<Path> find(String searchPath) {
        List<Path> found = new ArrayList<>();
        for (String name : names) {
            for (String directory : searchPath.split(File.pathSeparator, -1)) {
                Path candidate = Path.of(directory).resolve(name);
                if (Files.isRegularFile(candidate) && Files.isExecutable(candidate)) {
                    found.add(candidate);
                }
            }
        }
        return found;
    }

    boolean works(Path program) throws IOException, InterruptedException {
        return trialOf(program)
                        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                        .start()
                        .waitFor()
                == 0;
    }

    ProcessBuilder trialOf(Path program) {
        ProcessBuilder builder = new ProcessBuilder(program.toString()).redirectError(ProcessBuilder.Redirect.DISCARD);
        builder.command().addAll(trial);
        return builder;
    }
}
