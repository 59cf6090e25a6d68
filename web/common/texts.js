// The pages' own texts, in the languages that Excalidraw offers.
import english from './languages/en.json';

/** @typedef {typeof english} Texts */

const CODES =
  'en ar-SA cs-CZ de-DE es-ES eu-ES fr-FR gl-ES id-ID it-IT ja-JP ko-KR ku-TR mr-IN nb-NO oc-FR pl-PL pt-BR ro-RO ru-RU sk-SK sl-SI sv-SE tr-TR uk-UA zh-CN zh-TW';

function chooseLanguage() {
  const codes = CODES.split(' ');
  for (const wanted of navigator.languages) {
    const found =
      codes.find((code) => code.toLowerCase() === wanted.toLowerCase()) ??
      codes.find((code) => code.split('-')[0] === wanted.split('-')[0]);
    if (found) return found;
  }
  return 'en';
}

/** The browser's language if there are texts in it, such as "de-DE". */
export const language = chooseLanguage();

/** For the attribute `dir`. */
export const direction = language === 'ar-SA' ? 'rtl' : 'ltr';

/** @returns {Promise<Texts>} English if the others cannot be loaded. */
export async function loadTexts() {
  if (language === 'en') return english;
  try {
    return (await import(`./languages/${language}.json`)).default;
  } catch (error) {
    console.warn(`inkmesh: no texts in ${language}:`, error);
    return english;
  }
}
