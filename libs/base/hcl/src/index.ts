export * from './ast.ts';
export { Lexer } from './lexer.ts';
export * from './parser.ts';
