//! A strict reader of JSON (RFC 8259) for the client file. It spares programs a dependency for one small file.

/// The deepest nesting. It bounds the recursion.
const MAX_DEPTH: usize = 128;

/// A value. It has no `Debug`, because it may be a secret.
pub(crate) enum Value {
    Null,
    Bool(bool),
    /// As it was written.
    Number(String),
    Text(String),
    List(Vec<Value>),
    Object(Vec<(String, Value)>),
}

/// Returns the only value of a document, or the line of the first error.
pub(crate) fn parse(text: &str) -> Result<Value, usize> {
    let mut reader = Reader { rest: text };
    let value = reader.value(0);
    if value.is_some() {
        reader.skip_space();
    }
    let consumed = &text[..text.len() - reader.rest.len()];
    value.filter(|_| reader.rest.is_empty()).ok_or_else(|| 1 + consumed.matches('\n').count())
}

/// Each method consumes what it reads, and returns `None` at a syntax error.
struct Reader<'a> {
    rest: &'a str,
}

impl Reader<'_> {
    fn value(&mut self, depth: usize) -> Option<Value> {
        if depth > MAX_DEPTH {
            return None;
        }
        self.skip_space();
        match self.rest.chars().next()? {
            '{' => self.sequence("{", "}", |reader| reader.member(depth + 1)).map(Value::Object),
            '[' => self.sequence("[", "]", |reader| reader.value(depth + 1)).map(Value::List),
            '"' => self.text().map(Value::Text),
            'n' => self.literal("null").map(|()| Value::Null),
            't' => self.literal("true").map(|()| Value::Bool(true)),
            'f' => self.literal("false").map(|()| Value::Bool(false)),
            _ => self.number().map(Value::Number),
        }
    }

    fn sequence<T>(&mut self, open: &str, close: &str, element: impl Fn(&mut Self) -> Option<T>) -> Option<Vec<T>> {
        self.literal(open)?;
        self.skip_space();
        let mut elements = Vec::new();
        while !self.rest.starts_with(close) {
            if !elements.is_empty() {
                self.literal(",")?;
            }
            elements.push(element(self)?);
            self.skip_space();
        }
        self.literal(close)?;
        Some(elements)
    }

    fn member(&mut self, depth: usize) -> Option<(String, Value)> {
        self.skip_space();
        let name = self.text()?;
        self.skip_space();
        self.literal(":")?;
        Some((name, self.value(depth)?))
    }

    /// Half of a surrogate pair becomes U+FFFD, as in Go.
    fn text(&mut self) -> Option<String> {
        self.literal("\"")?;
        let mut units = Vec::new();
        loop {
            let c = self.rest.chars().next().filter(|c| *c >= ' ')?;
            self.rest = &self.rest[c.len_utf8()..];
            match c {
                '"' => return Some(String::from_utf16_lossy(&units)),
                '\\' => units.push(self.escape()?),
                _ => units.extend_from_slice(c.encode_utf16(&mut [0; 2])),
            }
        }
    }

    fn escape(&mut self) -> Option<u16> {
        let (letter, rest) = self.rest.split_at_checked(1)?;
        self.rest = rest;
        if letter != "u" {
            let at = r#""\/bfnrt"#.find(letter)?;
            return Some(b"\"\\/\x08\x0c\n\r\t"[at].into());
        }
        let (digits, rest) = self.rest.split_at_checked(4)?;
        self.rest = rest;
        u16::from_str_radix(digits, 16).ok().filter(|_| !digits.starts_with('+'))
    }

    fn number(&mut self) -> Option<String> {
        let start = self.rest;
        self.skip_one(&['-']);
        if self.rest.starts_with('0') {
            self.literal("0")?;
        } else {
            self.digits()?;
        }
        if self.rest.starts_with('.') {
            self.literal(".")?;
            self.digits()?;
        }
        if self.rest.starts_with(['e', 'E']) {
            self.skip_one(&['e', 'E']);
            self.skip_one(&['+', '-']);
            self.digits()?;
        }
        Some(start[..start.len() - self.rest.len()].to_owned())
    }

    fn digits(&mut self) -> Option<()> {
        let before = self.rest.len();
        self.rest = self.rest.trim_start_matches(|c: char| c.is_ascii_digit());
        (self.rest.len() < before).then_some(())
    }

    fn literal(&mut self, word: &str) -> Option<()> {
        self.rest = self.rest.strip_prefix(word)?;
        Some(())
    }

    fn skip_one(&mut self, any: &[char]) {
        self.rest = self.rest.strip_prefix(any).unwrap_or(self.rest);
    }

    fn skip_space(&mut self) {
        self.rest = self.rest.trim_start_matches([' ', '\t', '\r', '\n']);
    }
}
