/**
 * What Flotilla must know about the inside of H2, which is an unmodified library: its private members ({@code H2Fields}), its parsed
 * commands ({@code CommandTree}), the statements that it runs ({@code RunningCommand}), its savepoints ({@code SavepointPositions}) and its
 * errors ({@code SqlErrorConverter}). {@code docs/internals/h2-behavior.md} lists a test for each assumption.
 */
package org.flotilladb.engine.internal.h2;
