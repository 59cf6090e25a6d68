import { MainMenu } from '@excalidraw/excalidraw';
import { useBoard } from './board_context.js';
import { Icon } from './icon.jsx';

/** The entry "History" of the board's menu. Nodes give the history only to those who may write. */
export function HistoryEntry() {
  const { client, channel, drawing, excalidraw: api, frame, texts, language, readOnly } = useBoard();
  if (!client || readOnly) return null;
  const show = async () => {
    const { openHistory } = await import('./history/board.jsx');
    const { title, credential, unsaved, makeRoom } = frame;
    const { subscription } = drawing;
    const access = { readOnly, credential, unsaved, makeRoom, frame };
    api.setToast(null); // the history's notice would cover its close button
    openHistory({ api, drawing, client, channel, subscription, title, texts, language, ...access });
  };
  return (
    <MainMenu.Item icon={<Icon name="history" />} onSelect={show}>
      {texts.history}
    </MainMenu.Item>
  );
}
