// The board's menu.
import { MainMenu } from '@excalidraw/excalidraw';
import { addressOf, newName } from '../common/address.js';
import { chooseTheme } from '../common/theme.js';
import { offer } from './encrypted_copy.js';
import { encryption, newBoardAddress } from './encrypted_page.js';
import { HistoryEntry } from './history_menu.jsx';
import { useBoard } from './board_context.js';
import { Icon } from './icon.jsx';
import { useNewBoard } from './new_boards.js';
import { choosePdfs } from './pdf/inputs.js';

const { DefaultItems, Item, ItemLink, Separator } = MainMenu;

/**
 * @param {object} properties
 * @param {import('../common/entries.js').Place} properties.place Of this board.
 * @param {string} properties.home The address of the node's pages.
 * @param {string} properties.pad The address of this board's pad.
 * @param {'light' | 'dark' | 'system'} properties.themeChoice
 * @param {() => void} properties.print
 */
export function Menu({ place, home, pad, themeChoice, print }) {
  const { excalidraw, frame, texts, readOnly } = useBoard();
  const [newBoard, newEncrypted] = [useNewBoard(frame, false), useNewBoard(frame, true)];
  // Where the right to create boards is unknown, the copy of a reader would probably stay empty.
  const mayCopy = (/** @type {{token?: string} | undefined} */ target) =>
    target !== undefined && (!readOnly || target.token !== undefined || frame.links.access !== undefined);
  const duplicate = async () => {
    try {
      const { duplicateDrawing } = await import('../list/duplicate.js');
      const href = await duplicateDrawing(texts, { ...place, token: frame.credential.link, title: frame.title });
      if (href) location.assign(href);
    } catch (error) {
      const message = `${texts.duplicateFailed} (${error.message})`;
      if (error.name !== 'AbortError') excalidraw.setToast({ message, closable: true, duration: Infinity });
    }
  };
  const copyEncrypted = () => {
    offer(excalidraw, frame.title);
    window.open(newBoardAddress(home, newEncrypted.token, true));
  };
  return (
    <MainMenu>
      {!readOnly && !frame.isWatching && (
        <Item icon={<Icon name="load" />} onSelect={() => choosePdfs(excalidraw, texts)}>
          {texts.addPdf}
        </Item>
      )}
      <DefaultItems.Export />
      <DefaultItems.SaveAsImage />
      <Item icon={<Icon name="print" />} onSelect={print}>
        {texts.print}
      </Item>
      <DefaultItems.SearchMenu />
      <HistoryEntry />
      <DefaultItems.ClearCanvas />
      <DefaultItems.Help />
      <Separator />
      {newBoard && <NewBoard at={home} {...newBoard} />}
      {mayCopy(encryption ? newEncrypted : newBoard) && (
        <Item icon={<Icon name="copy" />} onSelect={() => void duplicate()}>
          {texts.duplicate}
        </Item>
      )}
      {/* The duplicate of an encrypted board is an encrypted copy, and the copy of an empty board is a new one. */}
      {encryption && newEncrypted && (
        <ItemLink icon={<Icon name="encrypted" />} href={newBoardAddress(home, newEncrypted.token)}>
          {texts.newEncryptedBoard}
        </ItemLink>
      )}
      {!encryption && mayCopy(newEncrypted) && (
        <Item icon={<Icon name="encrypted" />} onSelect={copyEncrypted}>
          {texts.encryptedCopy}
        </Item>
      )}
      {!encryption && (
        <ItemLink icon={<Icon name="pad" />} href={pad}>
          {texts.pad}
        </ItemLink>
      )}
      <Separator />
      <DefaultItems.ToggleTheme allowSystemTheme theme={themeChoice} onSelect={chooseTheme} />
      <DefaultItems.ChangeCanvasBackground />
    </MainMenu>
  );
}

/**
 * It is made again whenever the menu opens, so each use leads to another board.
 *
 * @param {{at: string, prefix: string, token?: string}} properties
 */
function NewBoard({ at, prefix, token }) {
  const { texts } = useBoard();
  return (
    <ItemLink icon={<Icon name="new" />} href={addressOf(at + location.search, prefix + newName(), token)}>
      {texts.newBoard}
    </ItemLink>
  );
}
