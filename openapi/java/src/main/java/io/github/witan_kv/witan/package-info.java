/**
 * A client for the witan key-value store. Start with {@link io.github.witan_kv.witan.Client}.
 *
 * <p>All exceptions are unchecked. An interrupted call keeps the thread's interrupt status, and throws
 * {@link io.github.witan_kv.witan.WaitInterruptedException}, or
 * {@link io.github.witan_kv.witan.OutcomeUnknownException} if a write was on its way. A text with half of a
 * surrogate pair is rejected with IllegalArgumentException.
 */
package io.github.witan_kv.witan;
