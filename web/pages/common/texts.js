// The pages' own texts, in the languages that Excalidraw offers.
import english from './languages/en.json';

/** @typedef {typeof english} Texts */

// later_part.js needs each import() with a fixed name.
const TRANSLATIONS = {
  'ar-SA': () => import('./languages/ar-SA.json'),
  'cs-CZ': () => import('./languages/cs-CZ.json'),
  'de-DE': () => import('./languages/de-DE.json'),
  'es-ES': () => import('./languages/es-ES.json'),
  'eu-ES': () => import('./languages/eu-ES.json'),
  'fr-FR': () => import('./languages/fr-FR.json'),
  'gl-ES': () => import('./languages/gl-ES.json'),
  'id-ID': () => import('./languages/id-ID.json'),
  'it-IT': () => import('./languages/it-IT.json'),
  'ja-JP': () => import('./languages/ja-JP.json'),
  'ko-KR': () => import('./languages/ko-KR.json'),
  'ku-TR': () => import('./languages/ku-TR.json'),
  'mr-IN': () => import('./languages/mr-IN.json'),
  'nb-NO': () => import('./languages/nb-NO.json'),
  'oc-FR': () => import('./languages/oc-FR.json'),
  'pl-PL': () => import('./languages/pl-PL.json'),
  'pt-BR': () => import('./languages/pt-BR.json'),
  'ro-RO': () => import('./languages/ro-RO.json'),
  'ru-RU': () => import('./languages/ru-RU.json'),
  'sk-SK': () => import('./languages/sk-SK.json'),
  'sl-SI': () => import('./languages/sl-SI.json'),
  'sv-SE': () => import('./languages/sv-SE.json'),
  'tr-TR': () => import('./languages/tr-TR.json'),
  'uk-UA': () => import('./languages/uk-UA.json'),
  'zh-CN': () => import('./languages/zh-CN.json'),
  'zh-TW': () => import('./languages/zh-TW.json'),
};

function chooseLanguage() {
  const codes = ['en', ...Object.keys(TRANSLATIONS)];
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
    return (await TRANSLATIONS[language]()).default;
  } catch (error) {
    console.warn(`inkmesh: no texts in ${language}:`, error);
    return english;
  }
}
