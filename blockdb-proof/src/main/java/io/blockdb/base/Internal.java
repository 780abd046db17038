package io.blockdb.base;

import java.lang.annotation.ElementType;
import java.lang.annotation.Target;

/**
 * Marks a type or method that is public only because other packages of BlockDB use it. A program should not need it,
 * and the Javadoc leaves it out.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
public @interface Internal {}
