//! Reads files as people save them, by the rules of the Go package internal/base/input, but only in UTF-8.

use std::{
    fs::File,
    io::{self, Read},
    path::Path,
};

/// The largest files, in bytes as stored.
const MAX_TOKEN: u64 = 4 << 10;
const MAX_PEM: u64 = 4 << 20;

const QUOTES: [char; 7] = ['"', '\'', '`', '“', '”', '‘', '’'];

fn invisible(c: char) -> bool {
    c.is_whitespace() || c == '\u{feff}' || c == '\u{200b}'
}

/// Removes white space, zero-width spaces and byte order marks around a value.
pub(crate) fn trim(value: &str) -> &str {
    value.trim_matches(invisible)
}

/// Returns the secret in a file, without the white space around it.
pub(crate) fn read_token(path: &Path) -> io::Result<String> {
    Ok(read_text(path, MAX_TOKEN)?.trim_matches(invisible).to_owned())
}

/// Returns certificates or a key, without blank lines and the white space around each line.
pub(crate) fn read_pem(path: &Path) -> io::Result<String> {
    Ok(clean_pem(&read_text(path, MAX_PEM)?))
}

/// The parser of PEM silently skips an indented block, and one that was joined to another without a line break.
pub(crate) fn clean_pem(text: &str) -> String {
    let text = text.replace('\u{feff}', "").replace("----------BEGIN ", "-----\n-----BEGIN ");
    let lines = text.split(['\r', '\n']).map(trim);
    lines.filter(|line| !line.is_empty()).flat_map(|line| [line, "\n"]).collect()
}

pub(crate) fn read_text(path: &Path, limit: u64) -> io::Result<String> {
    let read = || {
        let mut data = Vec::new();
        if File::open(path)?.take(limit + 1).read_to_end(&mut data)? as u64 > limit {
            return Err(io::Error::other(format!("file too large: the limit is {limit} bytes")));
        }
        if data.contains(&0) {
            return Err(io::Error::other("the text is not in UTF-8; save it as UTF-8"));
        }
        Ok(String::from_utf8_lossy(&data).into_owned()) // comments in PEM may be Latin-1
    };
    read().map_err(|err| {
        let name = path.to_string_lossy();
        match path_hint(&name).filter(|_| err.kind() == io::ErrorKind::NotFound) {
            Some(hint) => io::Error::new(err.kind(), format!("{name}: {err}; {hint}")),
            None => io::Error::new(err.kind(), format!("{name}: {err}")),
        }
    })
}

/// Names what a shell would have replaced in a path.
fn path_hint(name: &str) -> Option<&'static str> {
    let has_part = |start| name.split(std::path::is_separator).any(|part| part.starts_with(start));
    if name.trim_matches(invisible) != name {
        Some("the white space around it counts as part of the path: remove it")
    } else if name.ends_with(QUOTES) {
        Some("the quotes count as part of the path: remove them")
    } else if has_part('~') {
        Some("~ is not expanded to a home directory: use the full path")
    } else {
        has_part('$').then_some("variables are not expanded: use the full path")
    }
}

/// Names what looks like a mistake in a secret, and repeats no part of it.
pub(crate) fn token_hint(token: &str) -> Option<&'static str> {
    let (name, value) = token.split_once('=').unwrap_or_default();
    if token.trim_matches(invisible).contains('\n') {
        Some("it has several lines: use only the token")
    } else if token.starts_with(QUOTES) && token.ends_with(QUOTES) {
        Some("the quotes around it count as part of the token: remove them")
    } else if !name.is_empty() && value.contains(|c| c != '=' && !invisible(c)) {
        Some("it looks like name=TOKEN, and all of that counts as the token: remove the name and the equals sign")
    } else if token.contains(invisible) {
        Some("it contains white space: use only the token, without a name or a comment")
    } else {
        token.contains(char::is_control).then_some("it contains control characters: save it as plain text in UTF-8")
    }
}
