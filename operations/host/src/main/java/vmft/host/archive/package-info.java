/**
 * Archives: copies of a machine for later, which restic stores. {@link vmft.host.records.Archiving}
 * decides when and on which host.
 */
package vmft.host.archive;
