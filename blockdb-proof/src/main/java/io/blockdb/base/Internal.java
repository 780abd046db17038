package io.blockdb.base;

import java.lang.annotation.ElementType;
import java.lang.annotation.Target;

/**
 * Marks a type or method that is public only because other BlockDB packages use it. Applications should not need it,
 * and it is omitted from the Javadoc.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
public @interface Internal {}
