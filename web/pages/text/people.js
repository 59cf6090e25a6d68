// Who is in a text, by Yjs awareness. Nodes replace `inkmeshUser: true` by the user of the token, and any false claim by null. They drop a
// viewer's state, and pass on her name as `inkmeshViewer`.

/**
 * @param {{clientID: number, states: Map<number, any>}} awareness
 * @param {string | undefined} ownUser
 * @returns {import('../frame/people_panel.js').Person[]}
 */
export function peopleIn({ clientID, states }, ownUser) {
  const people = [...states].flatMap(([id, { user: look, inkmeshUser, inkmeshViewer: viewer }]) => {
    const { name, color } = look ?? viewer ?? {};
    const [client, isSelf] = [`${look ? id : viewer?.client}`, id === clientID];
    const user = typeof inkmeshUser === 'string' ? inkmeshUser : isSelf ? ownUser : undefined;
    // A viewer is listed twice for herself, and for some seconds after she has reconnected.
    const isRepeated = !look && states.has(viewer?.client);
    return (look || viewer) && !isRepeated ? [{ client, name, color, user, isSelf }] : [];
  });
  return people.filter(
    (one, i) => people.findIndex(({ client, user }) => client === one.client && user === one.user) === i,
  );
}

/**
 * @param {import('../frame/frame.js').Frame} frame
 * @param {import('@hocuspocus/provider').HocuspocusProvider} provider
 * @param {import('./room.js').Room} room
 */
export function showPeople(frame, { awareness }, room) {
  const show = () => {
    const people = peopleIn(awareness, frame.user);
    // Awareness changes with each move of a cursor.
    if (JSON.stringify(people) !== JSON.stringify(room.present)) frame.people.show((room.present = people));
  };
  awareness.setLocalStateField('inkmeshUser', true);
  awareness.on('change', show);
  show();
  frame.on('goTo', ({ name }) => {
    const labels = [...document.querySelectorAll('.collaboration-carets__label')];
    labels.find((label) => label.textContent === name)?.scrollIntoView({ block: 'center' });
  });
}
