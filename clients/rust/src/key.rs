//! Which keys are valid, and the key for any other name (docs/internals/CLIENT.md, "Names and keys").

use std::sync::Arc;

use ring::digest::{SHA256, digest};

use crate::{Error, ErrorKind, wire};

/// How many bytes of the hash `key_for` appends, each as two hexadecimal digits.
const DIGEST_BYTES: usize = 16;
/// How many bytes of the name fit before the `~` and the hash.
const MAX_START: usize = wire::MAX_KEY - 2 * DIGEST_BYTES - 1;

fn is_key(key: &str) -> bool {
    wire::is_key(key) && !key.contains('\r')
}

pub(crate) fn check_key(key: &str) -> Result<Arc<str>, Error> {
    if !is_key(key) {
        let why = "a key must be 1 to 128 bytes without spaces and line breaks; key_for turns any name into one";
        return Err(Error::new(ErrorKind::InvalidKey, why));
    }
    Ok(key.into())
}

/// Turns any name, given as a string or bytes, into a valid key (1 to 128 bytes without spaces or line breaks). A name
/// that is already a valid key is returned unchanged. Any other name is shortened and gets a hash as a suffix. The
/// libraries for the other languages return the same key for the same name.
///
/// ```
/// assert_eq!(ticketing::key_for("order-42"), "order-42");
/// assert!(ticketing::key_for("Nightly report").starts_with("Nightly_report~"));
/// ```
pub fn key_for(name: impl AsRef<[u8]>) -> String {
    let name = name.as_ref();
    if let Ok(key) = str::from_utf8(name)
        && is_key(key)
    {
        return key.to_owned();
    }
    let first_bytes = &name[..name.len().min(MAX_START)];
    let start: String = first_bytes.utf8_chunks().map(|chunk| chunk.valid()).collect();
    let hash: String =
        digest(&SHA256, name).as_ref()[..DIGEST_BYTES].iter().map(|byte| format!("{byte:02x}")).collect();
    format!("{}~{hash}", start.replace([' ', '\r', '\n'], "_"))
}
