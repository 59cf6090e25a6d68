// Encrypted boards on the board's page: what people must know.
import { useEffect, useRef, useState, useSyncExternalStore } from 'react';
import { useBoard } from './board_context.js';
import { takeOver } from './encrypted_copy.js';
import { encryption, reading } from './encrypted_page.js';
import { Notice } from './notice.jsx';

/** What people must know of an encrypted board. Shows nothing on others. */
export function EncryptedBoard() {
  const { cover, texts, frame, excalidraw, state } = useBoard();
  const { wrongKey, otherKey, sealed, plain } = useSyncExternalStore(reading.subscribe, reading.get);
  const [known, setKnown] = useState(0); // so many unread changes the person has taken note of
  const [isNew, setIsNew] = useState(encryption?.isNew);
  const isCopied = useRef(false);
  const isOpen = ['live', 'offline'].includes(state.connection);
  useEffect(() => {
    if (!wrongKey) return undefined;
    cover(<Explanation problem="wrong_key" texts={texts} />);
    return () => cover();
  }, [wrongKey]);
  useEffect(() => {
    // In the list, a wrong key would complete other links, and keep a loaded list from adding the right key. Without sealed strokes,
    // only the local copy has another key.
    if (wrongKey && sealed > 0 && !encryption.isNew) frame.visit.withdraw();
  }, [wrongKey, sealed]);
  useEffect(() => {
    if (!encryption?.isCopy || isCopied.current || !isOpen || !excalidraw) return;
    isCopied.current = true;
    takeOver(excalidraw, (title) => frame.rename(title)).then(
      (isWhole) => isWhole || excalidraw.setToast({ message: texts.copyIncomplete }),
    );
  }, [isOpen, excalidraw, texts]);
  const unread = sealed + plain;
  if (isNew && isOpen && unread <= known) {
    const copy = async () => setIsNew(!(await frame.share.copy()));
    return (
      <Notice role="status">
        {texts.onlyKey} <button onClick={copy}>{texts.copy}</button>{' '}
        <button onClick={() => setIsNew(false)}>{texts.close}</button>
      </Notice>
    );
  }
  return (
    unread > known && (
      <Notice role="alert">
        {otherKey && texts.wrongKey} {texts.unread.replace('{n}', String(unread))}{' '}
        <button onClick={() => setKnown(unread)}>{texts.close}</button>
      </Notice>
    )
  );
}

/**
 * Why an encrypted board cannot be shown.
 *
 * @param {{problem: 'no_crypto' | 'bad_key' | 'wrong_key', texts: import('../common/texts.js').Texts}} properties
 */
export function Explanation({ problem, texts }) {
  const text = { no_crypto: texts.noEncryption, bad_key: texts.noKey, wrong_key: texts.wrongKey }[problem];
  return (
    <p className="explanation" role="alert">
      {text}
    </p>
  );
}
