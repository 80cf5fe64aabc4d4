// What the checked scripts use of `page.js`, which only a build has, and of the browser beyond TypeScript's own types.

export function siteFile(name: string): string;

declare global {
  var savedPage: object | undefined;
  var trustedTypes: { createPolicy(name: string, rules: object): { createScriptURL(text: string): string } } | undefined;
}
