// ESLint's rules for flow/web/page. TypeScript already finds undefined and unused names.
const errors = (...names) => Object.fromEntries(names.map((name) => [name, 'error']));
const markup = ['innerHTML', 'outerHTML', 'insertAdjacentHTML', 'setHTMLUnsafe', 'write', 'srcdoc'];

export default [
  {
    linterOptions: { reportUnusedDisableDirectives: true },
    rules: {
      ...errors('array-callback-return', 'consistent-return', 'eqeqeq', 'prefer-const', 'no-var', 'no-shadow'),
      ...errors('no-eval', 'no-implied-eval', 'no-new-func', 'no-script-url', 'no-control-regex'),
      ...errors('no-constant-binary-expression', 'no-fallthrough', 'no-self-compare', 'no-unreachable'),
      ...errors('no-unsafe-optional-chaining', 'no-unused-expressions', 'no-useless-escape'),
      'max-lines-per-function': ['error', 50],
      'no-restricted-properties': ['error', ...markup.map((property) => ({ property, message: 'Use dom.js.' }))],
    },
  },
];
