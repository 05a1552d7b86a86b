/**
 * What the arbiter knows about hosts and machines. {@link vmft.host.records.Records} lists the
 * keys, and decodes them into a {@link vmft.host.records.Fleet}. Pure.
 */
package vmft.host.records;
