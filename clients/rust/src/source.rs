//! Which line of the user's code acquires a lock.

use std::panic::Location;

/// How many bytes a server keeps.
const MAX_SOURCE: usize = 96;

pub(crate) type Source = &'static Location<'static>;

/// Returns a text such as `orders.rs:42`.
pub(crate) fn describe(source: Source) -> String {
    let name = source.file().rsplit(['/', '\\']).next().unwrap_or_default();
    let text = format!("{name}:{}", source.line());
    text[text.ceil_char_boundary(text.len().saturating_sub(MAX_SOURCE))..].into()
}
