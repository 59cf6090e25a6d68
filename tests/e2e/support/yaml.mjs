// For tests in other folders, which do not find this folder's npm packages.
export { default as YAML } from 'yaml';
