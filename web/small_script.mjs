import { build } from 'esbuild';
import { minify } from 'terser';

/** Members that only the library's own modules use. In the script they have names of one or two letters. None may be that of a
 * built-in which the library calls, such as Promise.reject. */
const INTERNAL =
  'accepted addedAt adopt arrived ask begun busy bytes channelDeleted check connected deliver disconnected doubt ' +
  'drop drops dueAt end fail failed failedAt given hasNews interrupt inTurn isBehind isCancelled isGuess ' +
  'isLive isLoaded isOn isRefusal isRemoved isSilent latest learn leave network numbered numbers order park parked ' +
  'polls previous pump ranked receive refuse refused removeCopies renew restMs run search sent setAtMost setNext ' +
  'settle silenceMs skip socket Socket stamp stop store suppose take transitMs unauthorized until urlOf ' +
  'versions watchPresence way welcome worse written';

/**
 * A module as one small script for a script tag. It is shorter than what esbuild alone makes of it, by about 8 % when compressed.
 *
 * @param {string} entry
 * @param {string} name The global variable that has the module's exports.
 * @returns {Promise<string>}
 */
export async function smallScript(entry, name) {
  const options = { bundle: true, minify: true, format: 'esm', target: 'es2022', charset: 'utf8', logLevel: 'warning' };
  const { outputFiles } = await build({ ...options, entryPoints: [entry], mangleProps: /^_/, write: false });
  // An object with the exports needs less than the getters that esbuild makes for the format `iife`.
  const [, body, names] = outputFiles[0].text.match(/^([^]*)export\{(.*)\};\s*$/);
  // Those that begin with _ are for our other packages, which do not use this script.
  const exported = names.replace(/,?[\w$]+ as _\w+/g, '').replace(/([\w$]+) as (\w+)/g, '$2:$1');
  // One keyword for all variables is compressed better.
  const script = `var ${name}=(()=>{${body.replace(/\bvar /g, 'let ')}return{${exported}}})();`;
  const properties = {
    regex: new RegExp(`^(${INTERNAL.replaceAll(' ', '|')})$`),
    keep_quoted: true,
    builtins: true,
  };
  const { code } = await minify(script, {
    ecma: 2020,
    compress: {
      passes: 3,
      unsafe: true,
      unsafe_arrows: true,
      unsafe_methods: true,
      pure_getters: true,
      lhs_constants: false,
    },
    mangle: { properties },
  });
  for (const [, builtIn, member] of code.matchAll(/\b(Object|Promise|Array|Number|Math|JSON|Date)\.([\w$]+)/g)) {
    if (!(member in globalThis[builtIn]))
      throw new Error(`INTERNAL has the name of a member of ${builtIn} that the library uses`);
  }
  return code;
}
