// Excalidraw subsets the fonts of an exported SVG image with a library that Emscripten has compiled. Its bindings build three functions
// from text, which policy.mjs forbids. Here they become closures, as with Emscripten's option DYNAMIC_EXECUTION=0.

/** In the minified bindings: createNamedFunction(), makeDynCaller() and craftInvokerFunction(). @type {[RegExp, string][]} */
const REPLACEMENTS = [
  [/new Function\("body",`[^`]*`\)\(([\w$]+)\)/, 'function(){return $1.apply(this,arguments)}'],
  [/new Function\("dynCall","rawFunction",[\w$]+\)\(([\w$]+),([\w$]+)\)/, '(...values)=>$1($2,...values)'],
  [
    /function ([\w$]+)\([\w$,]+\)\{[^{}]*"argTypes array size mismatch!.*?\(Function,[\w$]+\)\.apply\(null,[\w$]+\)\}/s,
    `function $1(name, [resultType, thisType, ...types], classType, invoker, target) {
      return function (...values) {
        const destructors = [];
        const self = thisType && classType ? [thisType.toWireType(destructors, this)] : [];
        const result = invoker(target, ...self, ...types.map((type, i) => type.toWireType(destructors, values[i])));
        while (destructors.length > 0) {
          const pointer = destructors.pop();
          destructors.pop()(pointer);
        }
        return resultType.fromWireType(result);
      };
    }`,
  ],
];

/** @param {string} script A chunk of Excalidraw. Those without the bindings stay as they are. */
export function withoutEval(script) {
  if (!script.includes('new Function(')) return script;
  return REPLACEMENTS.reduce((text, [pattern, replacement]) => {
    if (!pattern.test(text)) throw new Error(`Excalidraw has changed: adapt ${pattern} in without_eval.mjs`);
    return text.replace(pattern, replacement);
  }, script);
}
