package io.blockdb.base;

/**
 * Says at the start what a program lacks, which would otherwise fail in the middle of some later call.
 *
 * @hidden
 */
@Internal
public final class Libraries {
    private Libraries() {}

    /** @throws NoClassDefFoundError if Jackson is missing or too old */
    public static void requireJackson() {
        require(
                "com.fasterxml.jackson.core.StreamReadConstraints",
                "jackson-core 2.15 or newer",
                "com.fasterxml.jackson.core");
    }

    /** @throws NoClassDefFoundError if a class of a library cannot be found */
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
