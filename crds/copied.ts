/**
 * An ExternalConfig copies config from a server into a ConfigMap or Secret, and writes this metadata on the copy.
 * The operator reads the metadata to report the author of an edit.
 */

/** The program's field manager, in `managedFields`. */
export const COPIER = 'fleet-reload-external';
/** Annotations with the server's version of the content, and with the author of the change on that server. */
export const VERSION = 'fleetreload.dev/version';
export const CHANGED_BY = 'fleetreload.dev/changed-by';
