package io.blockdb.cli.options;

import io.blockdb.cli.output.Streams;
import io.blockdb.settings.Setting;
import io.blockdb.settings.SettingTypes;
import io.blockdb.settings.SettingValues;
import io.blockdb.text.UsageException;
import java.nio.file.InvalidPathException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ScopeType;

/**
 * Exposes declared settings as hidden picocli options, and resolves their values from those options and the
 * environment. Few users need the options, so only the top-level help lists them. A value is parsed only when a command
 * reads it.
 */
final class SettingOptions implements SettingValues {
    private final List<Setting<?>> settings;
    private final Streams streams;
    private final Map<Setting<?>, OptionSpec> options = new HashMap<>();

    SettingOptions(List<Setting<?>> settings, Streams streams) {
        this.settings = settings;
        this.streams = streams;
    }

    /** Returns a builder for a setting's option, which is accepted both before and after a command's name. */
    static OptionSpec.Builder option(Setting<?> setting) {
        return OptionSpec.builder(setting.flags().toArray(new String[0]))
                .paramLabel(setting.label())
                .type(String.class)
                .scopeType(ScopeType.INHERIT);
    }

    /** Adds a hidden option to the root command for each setting that has a flag. */
    void addTo(CommandSpec program) {
        for (Setting<?> setting : settings) {
            if (!setting.flags().isEmpty()) {
                OptionSpec option = option(setting).hidden(true).build();
                options.put(setting, option);
                program.addOption(option);
            }
        }
    }

    /** Returns the lines that describe the settings' options in the top-level help. */
    List<String> help() {
        List<String> lines = new ArrayList<>();
        String example = "";
        for (Setting<?> setting : settings) {
            if (!setting.flags().isEmpty()) {
                lines.add("  %-29s  %s".formatted(setting.flagName() + " " + setting.label(), setting.flagHelp()));
                example = example.isEmpty() ? setting.variables().get(0) : example;
            }
        }
        lines.add("");
        lines.add("Each can also be set by an environment variable, such as " + example + ".");
        return lines;
    }

    /** Returns whether the command line has the option of any of these settings. */
    boolean given() {
        for (OptionSpec option : options.values()) {
            if (option.getValue() != null) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns a setting's parsed value: from its option, its environment variables or its default.
     *
     * @throws UsageException if the given value is invalid
     */
    @Override
    @SuppressWarnings("ReferenceEquality") // The types of settings are singletons.
    public <T> T get(Setting<T> setting) {
        EffectiveSetting found = find(setting);
        if (found.source().isEmpty()) {
            return setting.declared(found.value());
        }
        Optional<T> value;
        try {
            value = setting.type().parse(setting.type() == SettingTypes.PATH_OR_NONE ? fileName(found) : found.value());
        } catch (InvalidPathException e) {
            throw new UsageException(found.source() + ": " + e.getMessage());
        }
        if (value.isEmpty()) {
            throw new UsageException(
                    found.source() + " must be " + setting.type().expected() + ", found '" + found.value() + "'");
        }
        return value.get();
    }

    /**
     * Returns a setting's value as a file name, under the rules for all file arguments: an empty name is rejected, and
     * {@code ~name} is a literal file name rather than a home directory.
     */
    private static String fileName(EffectiveSetting found) {
        String name = found.value();
        if (name.isEmpty()) {
            throw new UsageException(found.source() + ": the name of a file is missing");
        }
        return name.length() > 1 && name.startsWith("~") && !name.startsWith("~/") ? "./" + name : name;
    }

    private EffectiveSetting find(Setting<?> setting) {
        OptionSpec option = options.get(setting);
        return find(streams, setting, option == null ? null : option.getValue());
    }

    /**
     * Resolves a setting's unparsed value from its option, its environment variables and its default, in that order.
     *
     * @param option the value of the setting's option; null if it is not given
     */
    static EffectiveSetting find(Streams streams, Setting<?> setting, @Nullable String option) {
        String name = setting.flags().isEmpty()
                ? setting.name().replace('_', '-')
                : setting.flagName().substring(2);
        return EffectiveSetting.of(streams, name, setting.variables(), option, setting.standard());
    }

    /**
     * Returns the effective value of each setting that has an environment variable. A secret's value is replaced by the
     * word "set", unless it is empty.
     */
    List<EffectiveSetting> list() {
        List<EffectiveSetting> list = new ArrayList<>();
        for (Setting<?> setting : settings) {
            if (!setting.variables().isEmpty()) {
                EffectiveSetting found = find(setting);
                boolean hide = setting.secret() && !found.value().isEmpty();
                list.add(hide ? new EffectiveSetting(found.name(), found.variables(), "set", found.source()) : found);
            }
        }
        return list;
    }
}
