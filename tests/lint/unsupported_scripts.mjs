// What a minified script uses and a supported browser lacks, by MDN's data. ESLint's plugin knows only globals. Here a method or
// property counts, too, unless a supported feature has the same name.
import { createRequire } from 'node:module';
import { parse } from 'acorn';
import { full } from 'acorn-walk';

const { api, javascript } = createRequire(import.meta.url)('@mdn/browser-compat-data');

/** New features have these names, but so do many objects of the pages. */
const COMMON_NAMES =
  '.animation .bytes .command .drop .getHTML .getName .grow .orientation .priority .resize .take .toArray'.split(' ');

/** Whether each browser has a feature: in its oldest supported version, or else in `version`. */
function isIn(browsers, { __compat: { support } }, version) {
  return Object.entries(browsers).every(([browser, oldest]) =>
    [support[browser.replace('ios_saf', 'safari_ios')]].flat().some(({ version_added: added, flags, prefix }) => {
      return !flags && !prefix && Number(String(added).replace('≤', '')) <= (version ?? Number(oldest));
    }),
  );
}

/** Names such as `CompressionStream`, `URL.canParse` and `.toSorted`. */
function tooNewNames(browsers) {
  const isEverywhere = (feature, version) => isIn(browsers, feature, version);
  const [old, recent] = [new Set(COMMON_NAMES), new Set()];
  const note = (name, feature) => {
    if (isEverywhere(feature)) old.add(name);
    else if (isEverywhere(feature, Infinity)) recent.add(name); // the walk through today's browsers finds the rest
  };
  for (const [owner, feature] of Object.entries({ ...api, ...javascript.builtins })) {
    note(owner, feature);
    for (const [key, member] of Object.entries(feature)) {
      if (!member.__compat) continue;
      const name = key.replace(/_static$/, '');
      note(`${owner}.${name}`, member);
      const isStatic = name !== key || (owner in javascript.builtins && !/prototype/.test(member.__compat.spec_url));
      if (isEverywhere(feature) && !isStatic) note(`.${name}`, member);
      if (owner === 'Window') note(name, member);
    }
  }
  return new Set([...recent].filter((name) => !old.has(name)));
}

const LOOKBEHIND = /\(\?<[=!]/;

/** @param {string} code @param {Record<string, string>} browsers Their oldest versions. @returns {{name: string, at: number}[]} */
export function unsupportedScripts(code, browsers) {
  const tooNew = tooNewNames(browsers);
  const found = [];
  full(parse(code, { ecmaVersion: 2022, sourceType: 'module' }), (node) => {
    const { type, object, property, computed, regex, value, end: at } = node;
    const isMember = type === 'MemberExpression' && !computed && property.type === 'Identifier';
    const names = isMember ? [`${object.name}.${property.name}`, `.${property.name}`] : [node.name];
    const name = names.find((one) => tooNew.has(one));
    if (name) found.push({ name, at });
    // esbuild turns such a literal into `new RegExp()`, which throws in Safari before 16.4.
    const text = regex?.pattern ?? (type === 'TemplateElement' ? value.raw : value);
    if (Number(browsers.safari) < 16.4 && typeof text === 'string' && LOOKBEHIND.test(text)) found.push({ name: 'lookbehind', at });
  });
  return found;
}
