const HEAD_BYTES = 1_024; // readers accept this much before the header

/**
 * Whether a file is meant to be a PDF. An empty or damaged one counts too, so that the person learns what is wrong with it.
 *
 * @param {File} file
 */
export async function isPdf(file) {
  const head = await file.slice(0, HEAD_BYTES).text();
  // A drawing may mention the header in one of its texts.
  return /\.pdf$/i.test(file.name) || /^[^{<]*%PDF-\d/.test(head);
}
