package io.blockdb.hibernate.events;

import java.lang.reflect.Method;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.jspecify.annotations.Nullable;

/**
 * Gets the session of an event. The method for that has changed its return type in Hibernate 7, so no direct call suits
 * both versions.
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

    /** Null for a stateless session: always in Hibernate 6, and for collections in Hibernate 7. */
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
