// Who is in a text. Pages write Yjs awareness themselves, so only the presence of the room's channel can say who has signed in.

/** @typedef {import('../frame/people_panel.js').Person} Person */

/**
 * Those who have signed in, as nodes list them, and everybody else who has a cursor.
 *
 * @param {{id: number, states: Map<number, any>}} awareness `id`: this page's.
 * @param {{client: string, present: import('../../packages/client/subscription.js').Person[]}} channel `client`: this page's.
 * @returns {Person[]}
 */
export function peopleIn({ id: ownId, states }, { client: ownClient, present }) {
  const signedIn = new Map(present.filter(({ user }) => user !== undefined).map((one) => [one.client, one]));
  const unmatched = new Set(signedIn.keys());
  // A guest can name somebody's client too. Only one cursor is taken for hers, so he is still listed, and without a mark.
  const others = [...states].filter(([, { user, client }]) => user && !unmatched.delete(client));
  return [
    ...[...signedIn.values()].map((person) => ({ ...person, isSelf: person.client === ownClient })),
    ...others.map(([id, { user }]) => ({ client: `${id}`, name: user.name, color: user.color, isSelf: id === ownId })),
  ];
}

/**
 * @param {import('../frame/frame.js').Frame} frame
 * @param {import('@hocuspocus/provider').HocuspocusProvider} provider
 * @param {ReturnType<typeof import('./channel.js').openChannel>} channel
 */
export function showPeople(frame, { awareness }, { client, subscription }) {
  let shown = '';
  const show = () => {
    const cursors = { id: awareness.clientID, states: awareness.getStates() };
    const present = subscription.state === 'live' ? subscription.present : [];
    const people = peopleIn(cursors, { client: client.client, present });
    // Awareness changes with each move of a cursor.
    const text = JSON.stringify(people);
    if (text !== shown) frame.people.show(people);
    shown = text;
  };
  client.on('state', ({ phase }) => {
    if (phase === 'connected' && awareness.getLocalState()?.client !== client.client)
      awareness.setLocalStateField('client', client.client);
  });
  awareness.on('change', show);
  subscription.on('presence', show);
  subscription.on('state', show);
  show();
  frame.on('goTo', ({ name }) => {
    const labels = [...document.querySelectorAll('.collaboration-carets__label')];
    labels.find((label) => label.textContent === name)?.scrollIntoView({ block: 'center' });
  });
}
