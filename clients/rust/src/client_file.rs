//! The parser of client.json. It passes the cases in internal/clientlib/clientfile/testdata/cases.json.

use std::path::Path;

use serde_json::{Map, Value};

use crate::input::{read_text, trim};

/// The variable that names the file.
pub(crate) const VARIABLE: &str = "TICKETING_CLIENT_FILE";

const FORMAT: i32 = 1;
const MAX_SIZE: u64 = 1 << 20;
const ADVICE: &str = r#"use the client.json that "ticketing generate" wrote"#;

/// The fields that this library uses. A missing one is empty. It has no `Debug`, because of the secrets.
#[derive(Default, PartialEq)]
pub(crate) struct ClientFile {
    pub addresses: Vec<String>,
    pub tls: bool,
    pub server_name: String,
    pub ca: String,
    pub token: String,
    pub cert: String,
    pub key: String,
}

impl ClientFile {
    /// The error names the file. It repeats no value, because each may be a secret.
    pub fn read(path: &Path) -> Result<Self, String> {
        let text = read_text(path, MAX_SIZE).map_err(|err| format!("client file {err}"))?;
        Self::parse(&text).map_err(|why| format!("client file {}: {why}", path.display()))
    }

    pub fn uses_tls(&self) -> bool {
        self.tls || !self.ca.is_empty()
    }

    fn parse(text: &str) -> Result<Self, String> {
        let members = match serde_json::from_str(text.trim_start_matches('\u{feff}')) {
            Ok(Value::Object(members)) => Members(members),
            Ok(_) => return Err(format!("not a JSON object: {ADVICE}")),
            Err(err) => return Err(format!("invalid JSON in line {}: {ADVICE}", err.line())),
        };
        members.check_format()?;

        // A file is valid for all libraries or for none.
        members.text("name")?;
        members.texts("urls")?;
        let file = Self {
            addresses: members.texts("addresses")?,
            tls: members.flag("tls")?,
            server_name: trim(members.text("server_name")?).to_owned(),
            ca: members.text("ca")?.to_owned(),
            token: trim(members.text("token")?).to_owned(),
            cert: members.text("cert")?.to_owned(),
            key: members.text("key")?.to_owned(),
        };
        file.check()?;
        Ok(file)
    }

    fn check(&self) -> Result<(), &'static str> {
        let needs_tls = !self.cert.is_empty() || !self.server_name.is_empty();
        if self.token.contains(|c: char| c.is_control() || c == char::REPLACEMENT_CHARACTER) {
            Err(r#""token" must be one line of plain text in UTF-8"#)
        } else if self.cert.is_empty() != self.key.is_empty() {
            Err(r#""cert" and "key" must be set together"#)
        } else if needs_tls && !self.uses_tls() {
            Err(r#""cert" and "server_name" need "ca" or "tls""#)
        } else {
            Ok(())
        }
    }
}

struct Members(Map<String, Value>);

impl Members {
    fn get(&self, name: &str) -> &Value {
        self.0.get(name).unwrap_or(&Value::Null)
    }

    fn check_format(&self) -> Result<(), String> {
        let number = self.get("format").as_i64().and_then(|number| i32::try_from(number).ok()).unwrap_or(0);
        match number {
            FORMAT => Ok(()),
            ..FORMAT => Err(r#""format" must be a whole number from 1: check that this is a client.json"#.into()),
            _ => Err(format!("format {number} is too new: upgrade this client, which reads format {FORMAT}")),
        }
    }

    fn flag(&self, name: &str) -> Result<bool, String> {
        match self.get(name) {
            Value::Null => Ok(false),
            Value::Bool(flag) => Ok(*flag),
            _ => Err(format!("{name:?} must be true or false")),
        }
    }

    fn text(&self, name: &str) -> Result<&str, String> {
        match self.get(name) {
            Value::Null => Ok(""),
            Value::String(text) => Ok(text),
            _ => Err(format!("{name:?} must be a string")),
        }
    }

    fn texts(&self, name: &str) -> Result<Vec<String>, String> {
        let invalid = || format!("{name:?} must be a list of strings");
        let entry = |value: &Value| match value {
            Value::String(text) => Ok(trim(text).to_owned()),
            _ => Err(invalid()),
        };
        match self.get(name) {
            Value::Null => Ok(Vec::new()),
            Value::Array(entries) => entries.iter().map(entry).collect(),
            _ => Err(invalid()),
        }
    }
}
