package io.ticketing;

/**
 * Why a lock was lost, as its release tells the server.
 *
 * @param name "maximum", "no_answer" or "stalled"
 * @param millis how long the lock was held, no server answered, or the process stood still
 */
record LossCause(String name, long millis) {
}
