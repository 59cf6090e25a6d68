import { open } from 'inkmesh-client';
import { createRoot } from 'react-dom/client';
import { InstancePresenceRecordType as Pointer, Tldraw, getDefaultUserPresence, react } from 'tldraw';
import 'tldraw/tldraw.css';

const drawing = await open('tldraw', { discover: 'http://127.0.0.1:8081' });
// Each of a record's props becomes a field, such as ".color", so that a new size and a new colour merge.
const dotted = (props) => Object.fromEntries(Object.entries(props).map(([key, value]) => [`.${key}`, value]));
const flat = (record) => (record.props ? { ...record, props: {}, ...dotted(record.props) } : record);
const nest = (to, [k, v]) => (k[0] === '.' ? { ...to, props: { ...to.props, [k.slice(1)]: v } } : { [k]: v, ...to });
const diff = (from, to) => Object.fromEntries(Object.entries(to).filter(([key, value]) => value !== from[key]));
const save = (from, to) => drawing.updateShape(to.id, diff(from, to)) || drawing.setShape(to.id, to);
function send({ added, updated, removed }) {
  for (const id in { ...added, ...updated }) save(...(updated[id] ?? [{}, added[id]]).map(flat));
  for (const id in removed) drawing.deleteShape(id);
}
function share({ store, user }) {
  store.listen(({ changes }) => drawing.batch(() => send(changes)), { source: 'user', scope: 'document' });
  const point = ({ selectedShapeIds, scribbles, ...pointer }) => drawing.setPresence(pointer); // no long lists
  react('pointer', () => point(getDefaultUserPresence(store, user.getUserPreferences())));
  function follow(name, show) {
    store.mergeRemoteChanges(() => show(drawing[name]));
    drawing.on(name, (value) => store.mergeRemoteChanges(() => show(value)));
  }
  const showShape = (shape, id) => (shape ? store.put([Object.entries(shape).reduce(nest, {})]) : store.remove([id]));
  follow('shapes', (shapes) => shapes.forEach(showShape));
  follow('people', () => store.remove([...store.query.ids('instance_presence').get()]));
  follow('people', (people) => store.put(people.flatMap(({ presence: p }) => (p.cursor ? Pointer.create(p) : []))));
}
createRoot(document.getElementById('root')).render(<Tldraw onMount={share} />);
