/** The exports of the SDK's packages, with their members, parameters and types as written. */
import { globSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';

const printer = ts.createPrinter({ removeComments: true });
const textOf = (node) => printer.printNode(ts.EmitHint.Unspecified, node, node.getSourceFile());

/** Takes a declaration apart, so that a new member, union case or optional parameter only adds to the result. */
function* membersOf(node, path) {
  if (node.questionToken) yield `${path}?`;
  if (ts.isFunctionLike(node)) {
    for (const [index, parameter] of node.parameters.entries()) {
      const isOptional = parameter.questionToken || parameter.initializer || parameter.dotDotDotToken;
      if (ts.isFunctionDeclaration(node) && !isOptional) yield `!(${index})`;
      yield* membersOf(parameter, `${path}(${index})`);
    }
    yield* node.type ? membersOf(node.type, `${path}()`) : [`${path}()`];
  } else if (ts.isUnionTypeNode(node) || ts.isIntersectionTypeNode(node)) {
    for (const type of node.types) yield* membersOf(type, path);
  } else if (!ts.isMappedTypeNode(node) && (node.members ?? node.properties)) {
    for (const { types } of node.heritageClauses ?? []) yield* types.map((type) => `${path}:${textOf(type)}`);
    for (const member of node.members ?? node.properties) {
      const name = member.name?.getText() ?? '';
      if (!name.startsWith('#')) yield* membersOf(member, `${path}.${name}`);
    }
  } else if (ts.isAsExpression(node) || ts.isSatisfiesExpression(node)) yield* membersOf(node.expression, path);
  else if (ts.isTypeNode(node) && !ts.isParenthesizedTypeNode(node)) yield `${path}:${textOf(node)}`;
  else if (node.type ?? node.initializer) yield* membersOf(node.type ?? node.initializer, path);
  else if (path) yield path;
}

/** @returns {Iterable<[string, string[]]>} entries of the surface */
export function* sdkExports(directory) {
  const files = globSync(['sdk/*/src/index.ts', 'plugins/shared/plugin/src/index.ts'], { cwd: directory });
  const options = { module: ts.ModuleKind.NodeNext, customConditions: ['@coffer/source'], noLib: true, types: [] };
  const program = ts.createProgram({ rootNames: files.map((file) => join(directory, file)), options });
  const checker = program.getTypeChecker();
  for (const file of files) {
    const module = checker.getSymbolAtLocation(program.getSourceFile(join(directory, file)));
    for (const exported of checker.getExportsOfModule(module)) {
      const { flags, declarations } =
        exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
      const members = declarations.flatMap((declaration) => [...membersOf(declaration, '')]);
      yield [
        `export ${file.split('/').at(-3)} ${exported.name}`,
        flags & ts.SymbolFlags.Value ? ['VALUE', ...members] : members,
      ];
    }
  }
}
