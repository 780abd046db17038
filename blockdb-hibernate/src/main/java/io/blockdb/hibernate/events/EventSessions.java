package io.blockdb.hibernate.events;

import java.lang.reflect.Method;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.jspecify.annotations.Nullable;

/**
 * Obtains the session of a Hibernate event by reflection. The return type of {@code getSession()} differs between
 * Hibernate 6 and 7, so no compiled call works with both.
 */
final class EventSessions {
    private static final ClassValue<Method> GETTERS = new ClassValue<>() {
        @Override
        protected Method computeValue(Class<?> event) {
            try {
                return event.getMethod("getSession");
            } catch (NoSuchMethodException e) {
                throw unsupported(e);
            }
        }
    };

    private EventSessions() {}

    /**
     * Returns the session that fired the event, or null if the event has none. That happens with a stateless session:
     * for all events in Hibernate 6, and for collection events in Hibernate 7.
     */
    static @Nullable SharedSessionContractImplementor of(Object event) {
        try {
            return (SharedSessionContractImplementor)
                    GETTERS.get(event.getClass()).invoke(event);
        } catch (ReflectiveOperationException e) {
            throw unsupported(e);
        }
    }

    private static IllegalStateException unsupported(ReflectiveOperationException cause) {
        return new IllegalStateException(
                "BlockDB cannot read the events of this Hibernate: use version 6.6 or 7", cause);
    }
}
