/**
 * Implements {@link vmft.api}. vmft's own tools create these classes directly where they need
 * another engine or clock, or a machine that exists already.
 */
package vmft.library;
