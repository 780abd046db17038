package io.blockdb.base;

/**
 * Fails fast, with a clear message, if a required library is missing. Otherwise the application would fail in the
 * middle of some later call.
 *
 * @hidden
 */
@Internal
public final class Libraries {
    private Libraries() {}

    /**
     * Checks that jackson-core 2.15 or newer is available.
     *
     * @throws NoClassDefFoundError if it is missing or too old
     */
    public static void requireJackson() {
        require(
                "com.fasterxml.jackson.core.StreamReadConstraints",
                "jackson-core 2.15 or newer",
                "com.fasterxml.jackson.core");
    }

    /**
     * Checks that the class named {@code type} can be loaded. {@code library} and {@code module} name its dependency in
     * the error message.
     *
     * @throws NoClassDefFoundError if the class cannot be found
     */
    public static void require(String type, String library, String module) {
        try {
            Class<?> unused = Class.forName(type, false, Libraries.class.getClassLoader());
        } catch (ClassNotFoundException e) {
            throw new NoClassDefFoundError("BlockDB needs " + library
                    + (Libraries.class.getModule().isNamed()
                            ? ", and 'requires " + module + ";' in your module-info.java"
                            : " on the class path"));
        }
    }
}
