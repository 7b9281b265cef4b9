export default {
  printWidth: 120,
  singleQuote: true,
  // htm drops the white space around a line break, so a wrapped template would lose spaces between words.
  embeddedLanguageFormatting: 'off',
};
