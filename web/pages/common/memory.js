// Settings that the browser keeps for the next visit, if it may.

/** @returns {object} Empty if there is nothing. */
export function recall(name) {
  try {
    return JSON.parse(localStorage.getItem(`inkmesh.${name}`)) ?? {};
  } catch {
    return {}; // the browser keeps nothing, because of its settings
  }
}

/** @param {object} value */
export function remember(name, value) {
  try {
    localStorage.setItem(`inkmesh.${name}`, JSON.stringify(value));
  } catch (error) {
    console.warn('inkmesh: settings are not kept:', error.message);
  }
}
