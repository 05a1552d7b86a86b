/** Creates a recorded or saved machine again, and replays its trace. */
package vmft.playback;
