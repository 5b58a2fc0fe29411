export * from './ast.ts';
export * from './hcl-text.ts';
export { Lexer } from './lexer.ts';
export * from './parser.ts';
