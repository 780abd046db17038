/**
 * The auto-configuration for Spring Boot 3.5 and 4.
 *
 * <p>{@link io.blockdb.hibernate.spring.BlockDbAutoConfiguration} creates the ledger and the
 * {@link io.blockdb.hibernate.EntityHistory} from the {@code BlockDbProperties}, unless the application defines those
 * beans itself. It attaches the history to the entity manager factory, starts it once the application context is ready,
 * and adds a health indicator. If Spring Security is present, it supplies the user for each change.
 */
@NullMarked
package io.blockdb.hibernate.spring;

import org.jspecify.annotations.NullMarked;
