// For Debian's ESLint 6; make console runs it. tsconfig.json checks names and types.

// Keys, values and names are text. Nothing may turn a string into markup.
const markup = {
  selector: [
    "Identifier[name=/^((inner|outer|insertAdjacent|set|parse)HTML(Unsafe)?|srcdoc|DOMParser|createContextualFragment)$/]",
    "Literal[value=/^((inner|outer)HTML|srcdoc)$/]",
    "MemberExpression[object.name='document'][property.name=/^write(ln)?$/]",
  ].join(", "),
  message: "Build elements with core/dom.js, so that no text becomes markup.",
};

// A password must not outlive the page.
const storage = {
  selector: "Identifier[name=/^(localStorage|sessionStorage|indexedDB|caches|cookie|cookieStore)$/]",
  message: "The console stores nothing but its theme.",
};

module.exports = {
  extends: "eslint:recommended",
  env: { browser: true, es6: true },
  parserOptions: { ecmaVersion: 2022, sourceType: "module" },
  rules: {
    "no-undef": "off", // tsc knows the browser's names better,
    "no-unused-vars": "off", // and sees their use in JSDoc
    "require-atomic-updates": "off", // this version reports nearly every assignment after an await
    "eqeqeq": "error",
    "no-var": "error",
    "prefer-const": "error",
    "no-console": "error",
    "no-alert": "error",
    "semi": "error",
    "quotes": ["error", "double", { avoidEscape: true }],
    "max-lines": ["error", 250],

    "no-eval": "error",
    "no-implied-eval": "error",
    "no-new-func": "error",
    "no-script-url": "error",
    "no-restricted-syntax": ["error", markup, storage],
  },
  overrides: [{ files: ["ui/core/theme.js"], rules: { "no-restricted-syntax": ["error", markup] } }],
};
