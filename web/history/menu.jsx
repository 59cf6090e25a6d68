import { MainMenu } from '@excalidraw/excalidraw';
import { useBoard } from '../board/board_context.js';
import { Icon } from '../board/icon.jsx';

/** The entry "History" of the board's menu. */
export function HistoryEntry() {
  const { client, channel, excalidraw: api, frame, texts, language, readOnly } = useBoard();
  if (!client) return null;
  const show = async () => {
    const { openHistory } = await import('./board.jsx');
    openHistory({ api, client, channel, title: frame.title, texts, language, readOnly, credential: frame.credential });
  };
  return (
    <MainMenu.Item icon={<Icon name="history" />} onSelect={show}>
      {texts.history}
    </MainMenu.Item>
  );
}
