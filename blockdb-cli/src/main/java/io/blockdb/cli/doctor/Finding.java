package io.blockdb.cli.doctor;

/**
 * The result of one check of the {@code doctor} command.
 *
 * @param section the heading under which it is printed, such as {@code machine}
 * @param name the name of the check
 * @param state the severity
 * @param text what the check found
 * @param advice the recommended action; empty if there is none
 */
record Finding(String section, String name, State state, String text, String advice) {
    /** The severity of a finding. */
    enum State {
        /** The check passed, or the finding is only informational. */
        OK,
        /** The checked item works, but may perform badly or fail later. */
        WARNING,
        /** The checked item does not work, or data is at risk. The command exits with code 1. */
        PROBLEM;

        @Override
        public String toString() {
            return name().toLowerCase(java.util.Locale.ROOT);
        }
    }

    static Finding ok(String section, String name, String text) {
        return new Finding(section, name, State.OK, text, "");
    }

    static Finding warning(String section, String name, String text, String advice) {
        return new Finding(section, name, State.WARNING, text, advice);
    }

    static Finding problem(String section, String name, String text, String advice) {
        return new Finding(section, name, State.PROBLEM, text, advice);
    }
}
