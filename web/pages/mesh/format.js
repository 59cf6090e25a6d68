// Numbers and lists as words.

/** "0.4", "12", "3,400" */
export function perSecond(value) {
  if (value < 0.05) return '0';
  return value < 9.95 ? value.toFixed(1).replace(/\.0$/, '') : Math.round(value).toLocaleString('en');
}

/** "1 client", "1,204 clients" */
export function counted(count, noun) {
  return `${count.toLocaleString('en')} ${noun}${count === 1 ? '' : 's'}`;
}

/** "ws1", "ws1 and ws2", "ws1, ws2 and 5 more" */
export function listed(names, most = 4) {
  const shown = names.length > most ? [...names.slice(0, most - 1), `${names.length - most + 1} more`] : names;
  return shown.length < 2 ? (shown[0] ?? '') : `${shown.slice(0, -1).join(', ')} and ${shown.at(-1)}`;
}
