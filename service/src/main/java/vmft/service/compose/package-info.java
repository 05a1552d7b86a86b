/**
 * Reads Compose files and files of variables. What it does not honour, it refuses with its line.
 */
package vmft.service.compose;
