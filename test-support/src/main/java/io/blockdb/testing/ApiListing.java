package io.blockdb.testing;

import static java.util.stream.Collectors.joining;

import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Describes what a type offers to other programs, as lines of text. Each line is one thing that a program can rely on.
 * A change that can break a program therefore removes a line: a type that becomes final loses "can be extended". The
 * exception is a new abstract method, which adds a line with {@link #DUTY}.
 *
 * <p>The lines do not depend on the JDK. Members that a type inherits from BlockDB's other types count as its own, so
 * a member can move to a supertype.
 */
final class ApiListing {
    /** Marks a method that a program must implement. */
    static final String DUTY = " must implement ";

    static final String EXTENSIBLE = " can be extended";

    private static final String OURS = "io.blockdb.";

    private final Class<?> type;
    private final SortedSet<String> lines = new TreeSet<>();

    private ApiListing(Class<?> type) {
        this.type = type;
    }

    /** The lines of a type; none if other packages cannot see it. Each begins with the name of the type. */
    static SortedSet<String> of(Class<?> type) {
        ApiListing listing = new ApiListing(type);
        if (isVisible(type)) {
            listing.describe();
        }
        return listing.lines;
    }

    private static boolean isVisible(Class<?> type) {
        Class<?> outer = type.getEnclosingClass();
        return isVisible(type.getModifiers()) && (outer == null || isVisible(outer));
    }

    private static boolean isVisible(int modifiers) {
        return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
    }

    private static boolean isVisible(Member member) {
        return isVisible(member.getModifiers()) && !member.isSynthetic();
    }

    private void describe() {
        add(" is " + kind() + parameters(type.getTypeParameters()));
        if (isExtensible()) {
            add(EXTENSIBLE);
        }
        for (Constructor<?> constructor : type.getDeclaredConstructors()) {
            if (isVisible(constructor)) {
                add(" has " + modifiers(constructor) + "new" + signature(constructor));
            }
        }
        Set<Class<?>> owners = new LinkedHashSet<>();
        addSupertypes(type, owners);
        for (Class<?> owner : owners) {
            Arrays.stream(owner.getDeclaredFields())
                    .filter(ApiListing::isVisible)
                    .forEach(this::addField);
            Arrays.stream(owner.getDeclaredMethods())
                    .filter(ApiListing::isVisible)
                    .forEach(this::addMethod);
        }
    }

    private String kind() {
        if (type.isInterface()) {
            return type.isAnnotation() ? "an annotation" : "an interface";
        }
        if (type.isEnum() || type.isRecord()) {
            return type.isEnum() ? "an enum" : "a record";
        }
        return Modifier.isAbstract(type.getModifiers()) ? "an abstract class" : "a class";
    }

    private boolean isExtensible() {
        return !Modifier.isFinal(type.getModifiers())
                && !type.isSealed()
                && (type.isInterface()
                        || Arrays.stream(type.getDeclaredConstructors()).anyMatch(ApiListing::isVisible));
    }

    /** Lists the supertypes up to the first one of the JDK, and collects ours. */
    private void addSupertypes(Class<?> current, Set<Class<?>> owners) {
        if (!current.getName().startsWith(OURS) || !owners.add(current)) {
            return;
        }
        Class<?> parent = current.getSuperclass();
        if (parent != null && parent != Object.class && parent != Record.class && parent != Enum.class) {
            addSupertype(parent, current.getGenericSuperclass(), owners);
        }
        for (int i = 0; i < current.getInterfaces().length; i++) {
            addSupertype(current.getInterfaces()[i], current.getGenericInterfaces()[i], owners);
        }
    }

    private void addSupertype(Class<?> raw, Type generic, Set<Class<?>> owners) {
        if (isVisible(raw)) {
            add(" extends " + name(generic));
        }
        addSupertypes(raw, owners);
    }

    private void addField(Field field) {
        add(" has " + modifiers(field) + field.getName() + ": " + name(field.getGenericType())
                + (Modifier.isFinal(field.getModifiers()) ? "" : ", writable"));
    }

    private void addMethod(Method method) {
        String name = method.getName();
        boolean ofEveryObject = name.equals("equals")
                ? Arrays.equals(method.getParameterTypes(), new Class<?>[] {Object.class})
                : method.getParameterCount() == 0 && (name.equals("hashCode") || name.equals("toString"));
        boolean inherited = method.getDeclaringClass() != type;
        boolean ofAnotherInterface =
                inherited && method.getDeclaringClass().isInterface() && Modifier.isStatic(method.getModifiers());
        if (ofEveryObject || ofAnotherInterface) {
            return;
        }
        String text = name + signature(method) + ": " + name(method.getGenericReturnType());
        add(" has " + modifiers(method) + text);
        if (isExtensible() && !inherited && Modifier.isAbstract(method.getModifiers())) {
            add(DUTY + text);
        }
    }

    private static String modifiers(Member member) {
        return (Modifier.isProtected(member.getModifiers()) ? "protected " : "")
                + (Modifier.isStatic(member.getModifiers()) ? "static " : "");
    }

    private static String signature(Executable executable) {
        String arguments = names(executable.getGenericParameterTypes(), ", ");
        String thrown = names(executable.getGenericExceptionTypes(), ", ");
        return parameters(executable.getTypeParameters())
                + "(" + (executable.isVarArgs() ? arguments.replaceFirst("\\[]$", "...") : arguments) + ")"
                + (thrown.isEmpty() ? "" : " throws " + thrown);
    }

    private static String parameters(TypeVariable<?>[] variables) {
        if (variables.length == 0) {
            return "";
        }
        return Arrays.stream(variables)
                .map(variable -> variable.getName() + " extends " + names(variable.getBounds(), " & "))
                .collect(joining(", ", "<", ">"))
                .replace(" extends Object", "");
    }

    private static String names(Type[] types, String separator) {
        return Arrays.stream(types).map(ApiListing::name).collect(joining(separator));
    }

    private static String name(Type type) {
        return type.getTypeName().replace(OURS, "").replaceAll("\\bjava\\.lang\\.(?=[A-Z])", "");
    }

    private void add(String fact) {
        lines.add(name(type) + fact);
    }
}
