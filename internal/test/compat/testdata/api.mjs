// Prints the public API of the Node library, one fact in each line.
//
//   node api.mjs LIBRARY TOOLS
//
// LIBRARY is a compiled clients/node. TypeScript comes from TOOLS, so that one version prints the types of all releases.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';

const [library, tools] = process.argv.slice(2);
/** @type {typeof import('typescript')} */
const ts = createRequire(join(tools, 'package.json'))('typescript');

/** @type {Record<string, string | { default: string }>} */
const exported = JSON.parse(readFileSync(join(library, 'package.json'), 'utf8')).exports;
const entries = Object.entries(exported)
  .map(([name, target]) => [name, typeof target === 'string' ? target : target.default])
  .filter(([, file]) => file.endsWith('.js'))
  .map(([name, file]) => ({ name: join('ticketing-locks', name), file: join(library, file.replace(/js$/, 'd.ts')) }));
const program = ts.createProgram(
  entries.map((entry) => entry.file),
  { strict: true, target: ts.ScriptTarget.ES2022, module: ts.ModuleKind.Node16, types: [] },
);
const checker = program.getTypeChecker();

/**
 * Prints each alternative of a type, and each field of an unnamed one, on its own, so that a later release can add one.
 * @param {string} fact
 * @param {import('typescript').Type} type
 */
function printType(fact, type) {
  const flags = ts.TypeFormatFlags.NoTruncation | ts.TypeFormatFlags.UseAliasDefinedOutsideCurrentScope;
  for (const one of type.isUnion() ? type.types : [type]) {
    const isUnnamed = one.objectFlags & (ts.ObjectFlags.Anonymous | ts.ObjectFlags.Mapped);
    const fields = isUnnamed ? one.getProperties() : [];
    for (const field of fields) printType(`${fact} .${field.name}`, checker.getTypeOfSymbol(field));
    if (checker.isArrayType(one)) printType(`${fact} ${one.symbol.name}`, checker.getTypeArguments(one)[0]);
    else if (fields.length === 0) console.log(fact, checker.typeToString(one, undefined, flags));
  }
}

/**
 * @param {string} name
 * @param {readonly import('typescript').Signature[]} overloads
 */
function printCalls(name, overloads) {
  for (const [n, signature] of overloads.entries()) {
    const call = `${name}#${n}`;
    console.log('function', call);
    printType(`result ${call}`, signature.getReturnType());
    for (const [i, parameter] of signature.parameters.entries()) {
      printType(`parameter ${call} ${i}`, checker.getTypeOfSymbol(parameter));
      if (!checker.isOptionalParameter(parameter.valueDeclaration)) console.log('required', call, i);
    }
  }
}

/** @param {import('typescript').Declaration | undefined} declaration */
function isOurPublic(declaration) {
  if (!declaration || program.isSourceFileDefaultLibrary(declaration.getSourceFile())) return false;
  const isPrivate = ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.Private;
  return !isPrivate && !(declaration.name && ts.isPrivateIdentifier(declaration.name));
}

/**
 * @param {string} name
 * @param {import('typescript').Type} type
 */
function printMembers(name, type) {
  const constructors = type.getConstructSignatures().filter((signature) => isOurPublic(signature.declaration));
  printCalls(`${name}.new`, constructors);
  printCalls(name, type.getCallSignatures());

  const isOptions = name.endsWith('Options'); // programs write these, so their members are like arguments
  if (isOptions) console.log('function', name);
  for (const member of type.getProperties().filter((symbol) => isOurPublic(symbol.declarations?.[0]))) {
    const path = `${name}.${checker.symbolToString(member)}`;
    const memberType = checker.getTypeOfSymbol(member);
    if (member.flags & ts.SymbolFlags.Method) printCalls(path, memberType.getNonNullableType().getCallSignatures());
    else printType(`member ${path}`, memberType);
    if (isOptions && !(member.flags & ts.SymbolFlags.Optional)) console.log('required', name, member.name);
  }
}

for (const entry of entries) {
  for (const alias of checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(entry.file)))) {
    const symbol = alias.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(alias) : alias;
    const name = `${entry.name}.${alias.name}`;
    if (symbol.flags & ts.SymbolFlags.Value) {
      console.log('value', name);
      printMembers(name, checker.getTypeOfSymbol(symbol));
    }
    if (symbol.flags & ts.SymbolFlags.Type) {
      const type = checker.getDeclaredTypeOfSymbol(symbol);
      printType(`type ${name}`, type);
      printMembers(name, type);
      for (const base of type.getBaseTypes() ?? []) printType(`base ${name}`, base);
    }
  }
}
