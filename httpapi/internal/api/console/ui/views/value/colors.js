// Finds the parts of JSON and YAML that get a colour. It goes line by line, so a text may be cut short
// anywhere. A wrong guess costs only a colour: the parts always add up to the text.

/** @typedef {[text: string, color?: "name" | "string" | "word" | "comment"]} Part */

const LONGEST_LINE = 2000; // of YAML; the patterns may take the square of it
const JSON_PART = /("[^"\\]*(?:\\.[^"\\]*)*"?)(:?)|([\w.+-]+)|[^"\w.+-]+/g;

const QUOTED = /"(?:[^"\\]|\\.)*"|'[^']*'(?:'[^']*')*/.source;
const YAML_LINE = new RegExp(`^( *(?:-(?: +|$))*)(?:(${QUOTED}|[^\\s"'#[{](?:[^\\s:]|:(?=\\S)|\\s(?!#))*)(:(?:\\s+|$)))?(.*)$`, "s");
const YAML_FLOW = new RegExp(`(${QUOTED}|[^\\s,[\\]{}:](?:[^,[\\]{}:]|:(?=[^\\s,]))*)(:?)|[^]`, "g");
const YAML_COMMENT = new RegExp(`${QUOTED}|(?:^|\\s)#`, "g");
const YAML_WORD = /^(?:true|false|null|~|[-+]?\.?\d[\d_.]*(?:e[-+]?\d+)?|0x[\da-f]+|[&*!]\S+)\s*$/i;
const YAML_BLOCK = /^(?:[&!]\S+ +)*[|>][-+\d]*\s*$/;
const YAML_MARKER = /^(?:---|\.\.\.|%YAML)(?:\s|$)/;

/** @type {(text: string) => Part[]} for formatted JSON */
export function jsonParts(text) {
  return [...text.matchAll(JSON_PART)].flatMap(([all, string, colon, word]) =>
    /** @type {Part[]} */ (string ? [[string, colon ? "name" : "string"], [colon]] : [[all, word ? "word" : undefined]]));
}

/** @type {(text: string) => boolean} whether it begins like a map or a list. Nearly any text is YAML by the standard */
export function looksLikeYAML(text) {
  const lines = text.slice(0, 4 * LONGEST_LINE).replace(/^\ufeff/, "").split(/\r?\n/, 100).filter((line) => !/^\s*(?:#|$)/.test(line));
  if (text.length > 4 * LONGEST_LINE && lines.length > 2) lines.pop(); // it may be cut
  /** @type {(line: string) => boolean} */
  const isEntry = (line) => YAML_MARKER.test(line) || /^(?:-|(?:[\w./<-]+|"[^"]*"|'[^']*'):)(?:\s|$)/.test(line);
  return lines.length > 1 && isEntry(lines[0]) && lines.every((line) => /^[ \]}]/.test(line) || isEntry(line));
}

/** @type {(text: string) => Part[]} */
export function yamlParts(text) {
  let block = Infinity; // lines that are indented more than this belong to a block of text
  return text.split(/(\n)/).flatMap(/** @returns {Part[]} */ (line) => {
    if (!line.trim()) return [[line]];
    if (line.search(/[^ ]/) > block) return [[line, "string"]];
    block = Infinity;
    if (YAML_MARKER.test(line)) return [[line, "comment"]];
    const [, indent, name = "", colon = "", rest] = YAML_LINE.exec(line.slice(0, LONGEST_LINE)) ?? ["", "", "", "", ""];
    /** @type {Part[]} */
    const start = [[indent], [name, "name"], [colon]];
    if (line.length > LONGEST_LINE) return [...start, [rest + line.slice(LONGEST_LINE), "string"]];
    const end = [...rest.matchAll(YAML_COMMENT)].find(([found]) => found.endsWith("#"))?.index ?? rest.length;
    const value = rest.slice(0, end);
    if (YAML_BLOCK.test(value)) block = name ? indent.length : indent.lastIndexOf("-");
    return [...start, ...(block < Infinity ? [/** @type {Part} */ ([value])] : yamlValue(value)), [rest.slice(end), "comment"]];
  });
}

/** @type {(value: string) => Part[]} */
function yamlValue(value) {
  /** @type {(text: string) => Part} */
  const scalar = (text) => [text, YAML_WORD.test(text) ? "word" : "string"];
  if (!/^[[{]/.test(value)) return [scalar(value)];
  return [...value.matchAll(YAML_FLOW)].flatMap(([all, text, colon]) => /** @type {Part[]} */ (colon ? [[text, "name"], [colon]] : [text ? scalar(text) : [all]]));
}
