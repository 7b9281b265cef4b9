// ESLint checks the same files as Prettier: all that .prettierignore doesn't list.
import { readFileSync } from 'node:fs';
import js from '@eslint/js';
import jsdoc from 'eslint-plugin-jsdoc';
import globals from 'globals';

const ignores = readFileSync(new URL('.prettierignore', import.meta.url), 'utf8')
  .split('\n')
  .filter((line) => line !== '' && !line.startsWith('#'));

export default [
  { ignores },
  js.configs.recommended,
  { files: ['static/**'], languageOptions: { globals: globals.browser } },
  { ignores: ['static/**'], languageOptions: { globals: globals.node } },
  {
    plugins: { jsdoc },
    rules: {
      eqeqeq: 'error',
      'jsdoc/reject-any-type': 'error',
      'max-len': ['error', { code: 130 }], // Prettier leaves templates and comments as they are
      'no-nested-ternary': 'error',
      'no-var': 'error',
      // reject-any-type sees only the first tag of a line.
      'no-warning-comments': [
        'error',
        { terms: ['{any', 'any}', 'any[]', '<any', 'any>', ': any,'], location: 'anywhere' },
      ],
      'prefer-const': 'error',
    },
  },
];
