// The banner that tells of a lost member, quorum or connection.

/** @param {HTMLElement} _banner */
export function watchHealth(_banner) {}
