// The names that an application uses of an npm package: exports, their members, and options. From TypeScript's view of the types.
import { createRequire } from 'node:module';
import path from 'node:path';
import { projectRoot } from '../e2e/support/cluster.mjs';

const web = path.join(projectRoot, 'web');
const ts = createRequire(path.join(web, 'package.json'))('typescript');

/** `entries`: the sources of packages (.js) or their declarations (.d.ts). Returns a sorted list of names for each. */
export function namesOfPackages(entries) {
  const program = ts.createProgram(entries, {
    allowJs: true, noEmit: true, target: ts.ScriptTarget.ES2022, module: ts.ModuleKind.ESNext, skipLibCheck: true, types: [],
    moduleResolution: ts.ModuleResolutionKind.Bundler, lib: ['lib.es2022.d.ts', 'lib.dom.d.ts', 'lib.dom.iterable.d.ts'],
    paths: { 'inkmesh-client': [path.join(web, 'client/inkmesh.js')], '*': [path.join(web, 'node_modules/*')] },
  });
  return entries.map((entry) => namesOf(program.getTypeChecker(), program.getSourceFile(entry)));
}

function namesOf(checker, source) {
  const names = new Set();

  const isOwn = ({ declarations }) => !declarations || declarations.some((one) => !/\/typescript\/lib\//.test(one.getSourceFile().fileName));
  const isPublic = (symbol) => isOwn(symbol) && !/^(#|_|__@)/.test(symbol.name) &&
    !(symbol.declarations ?? []).some((declaration) => ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.Private);
  const membersOf = (type) => checker.getPropertiesOfType(checker.getNonNullableType(type)).filter(isPublic);

  /** The parameters, and what an object that is given for one may have. */
  function addCall(name, signature) {
    signature.parameters.forEach((parameter, i) => {
      names.add(`${name}(${i + 1})`);
      const type = checker.getNonNullableType(checker.getTypeOfSymbolAtLocation(parameter, source));
      if (type.getCallSignatures().length > 0 || checker.isArrayType(type)) return;
      const given = type.isUnion() ? type.types : [type];
      for (const one of given) for (const option of membersOf(one)) names.add(`${name}(${i + 1}).${option.name}`);
    });
  }

  for (const exported of checker.getExportsOfModule(checker.getSymbolAtLocation(source))) {
    const symbol = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
    names.add(exported.name);
    const type = checker.getTypeOfSymbolAtLocation(symbol, source);
    for (const signature of type.getCallSignatures()) {
      addCall(exported.name, signature);
      for (const member of membersOf(signature.getReturnType())) names.add(`${exported.name}() -> ${member.name}`);
    }
    for (const signature of type.getConstructSignatures()) {
      addCall(`new ${exported.name}`, signature);
      for (const member of membersOf(signature.getReturnType())) {
        const name = `${exported.name}.${member.name}`;
        names.add(name);
        for (const call of checker.getTypeOfSymbolAtLocation(member, source).getCallSignatures()) addCall(name, call);
      }
    }
  }
  return [...names].sort();
}
