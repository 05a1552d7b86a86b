/**
 * The control loops of hosts, replicas and commands. They carry out what {@link vmft.fleet}
 * decides, and reach clock, arbiter, files and processes only through ports. A thread drives them
 * in production, and the simulator drives the same classes in virtual time.
 */
package vmft.controller;
