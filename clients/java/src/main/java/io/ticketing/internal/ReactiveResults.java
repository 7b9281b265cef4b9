package io.ticketing.internal;

import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.regex.Pattern;

/** Recognizes results whose work starts only when somebody subscribes. This class isn't part of the library's API. */
public final class ReactiveResults {
    /** The interfaces are matched by name, so that the library doesn't depend on them. */
    private static final Pattern INTERFACES = Pattern.compile(String.join("|",
            "org\\.reactivestreams\\.Publisher",
            "java\\.util\\.concurrent\\.Flow\\$Publisher",
            "io\\.reactivex\\.(rxjava3\\.core\\.)?(Observable|Single|Maybe|Completable)Source",
            "io\\.smallrye\\.mutiny\\.Uni",
            "kotlinx\\.coroutines\\.flow\\.Flow"));
    /**
     * The classes of Mono.just and Mono.empty, which have nothing left to run. Their interface ScalarCallable wouldn't
     * do, because Mono.error has it too.
     */
    private static final Set<String> FINISHED =
            Set.of("reactor.core.publisher.MonoJust", "reactor.core.publisher.MonoEmpty");

    private static final ClassValue<Boolean> IS_REACTIVE = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
            boolean extendsOne = type.getSuperclass() != null && get(type.getSuperclass());
            boolean implementsOne = Arrays.stream(type.getInterfaces()).anyMatch(this::get);
            return extendsOne || implementsOne || INTERFACES.matcher(type.getName()).matches();
        }
    };

    private ReactiveResults() {
    }

    /** Throws an {@link IllegalArgumentException} that names the fix if a result runs later. It may be null. */
    public static void refuse(String key, Object result, String fix) {
        boolean isReactive = result != null && !(result instanceof Future) && IS_REACTIVE.get(result.getClass());
        boolean runsLater = isReactive && !FINISHED.contains(result.getClass().getName());
        if (runsLater) {
            throw new IllegalArgumentException("hold \"" + key + "\": the work returned a reactive type ("
                    + result.getClass().getName() + "), which would run after the lock is released; " + fix);
        }
    }
}
