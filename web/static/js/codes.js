// The codes that the server sends beside its texts. During an upgrade, a leader of version 0.10.0 sends only the texts.
// This file alone reads those, in the words of that version.

/** @param {{notifies?: string, has_receivers?: boolean}} overview */
export function hasReceivers({ notifies = '', has_receivers: has }) {
  return has ?? !notifies.startsWith('nobody: ');
}

/**
 * Returns the query parameter that the server doesn't know, if that is the error.
 * @param {{message: string, unknown_parameter?: string}} error
 */
export function unknownParameterOf(error) {
  return error.unknown_parameter ?? /^unknown parameter: "(.*)"$/.exec(error.message)?.[1];
}

/** @param {{title: string, code?: string}} row of a problem */
export function isOfFailedRun({ title, code }) {
  return code ? code === 'failed_run' : title === 'Job failed';
}
