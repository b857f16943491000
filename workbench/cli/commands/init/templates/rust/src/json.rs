//! A JSON parser and printer, which Rust's standard library lacks.

// Not every node uses all of it.
#![allow(dead_code)]

use std::collections::BTreeMap;
use std::fmt::{self, Display, Formatter};
use std::iter::Peekable;
use std::ops::Index;
use std::str::Chars;

#[derive(Clone, Debug, PartialEq)]
pub enum Json {
    Null,
    Bool(bool),
    Int(i64),
    Float(f64),
    Text(String),
    List(Vec<Json>),
    Object(BTreeMap<String, Json>),
}

/// An object with these keys: `object([("value", 7.into())])`.
pub fn object<const N: usize>(entries: [(&str, Json); N]) -> Json {
    Json::Object(
        entries
            .into_iter()
            .map(|(key, value)| (key.to_string(), value))
            .collect(),
    )
}

impl Json {
    pub fn parse(text: &str) -> Result<Json, String> {
        let mut parser = Parser {
            chars: text.chars().peekable(),
        };
        let value = parser.value()?;
        match parser.next_token() {
            None => Ok(value),
            Some(c) => Err(format!("unexpected {c} after JSON")),
        }
    }

    pub fn as_int(&self) -> Option<i64> {
        if let Json::Int(value) = self {
            Some(*value)
        } else {
            None
        }
    }

    pub fn as_str(&self) -> Option<&str> {
        if let Json::Text(value) = self {
            Some(value)
        } else {
            None
        }
    }

    /// The items of a list; none of anything else.
    pub fn items(&self) -> &[Json] {
        if let Json::List(items) = self {
            items
        } else {
            &[]
        }
    }

    /// The same object with one more key.
    pub fn with(self, key: &str, value: Json) -> Json {
        match self {
            Json::Object(mut entries) => {
                entries.insert(key.to_string(), value);
                Json::Object(entries)
            }
            other => other,
        }
    }
}

/// `body["key"]`; null where there is no such key.
impl Index<&str> for Json {
    type Output = Json;

    fn index(&self, key: &str) -> &Json {
        match self {
            Json::Object(entries) => entries.get(key).unwrap_or(&Json::Null),
            _ => &Json::Null,
        }
    }
}

impl From<i64> for Json {
    fn from(value: i64) -> Json {
        Json::Int(value)
    }
}

impl From<&str> for Json {
    fn from(value: &str) -> Json {
        Json::Text(value.to_string())
    }
}

impl From<Vec<Json>> for Json {
    fn from(items: Vec<Json>) -> Json {
        Json::List(items)
    }
}

impl Display for Json {
    fn fmt(&self, f: &mut Formatter) -> fmt::Result {
        match self {
            Json::Null => write!(f, "null"),
            Json::Bool(value) => write!(f, "{value}"),
            Json::Int(value) => write!(f, "{value}"),
            Json::Float(value) => write!(f, "{value}"),
            Json::Text(value) => write_text(f, value),
            Json::List(items) => {
                write!(f, "[")?;
                for (index, item) in items.iter().enumerate() {
                    write!(f, "{}{item}", if index > 0 { "," } else { "" })?;
                }
                write!(f, "]")
            }
            Json::Object(entries) => {
                write!(f, "{{")?;
                for (index, (key, value)) in entries.iter().enumerate() {
                    write!(f, "{}", if index > 0 { "," } else { "" })?;
                    write_text(f, key)?;
                    write!(f, ":{value}")?;
                }
                write!(f, "}}")
            }
        }
    }
}

fn write_text(f: &mut Formatter, text: &str) -> fmt::Result {
    write!(f, "\"")?;
    for c in text.chars() {
        match c {
            '"' | '\\' => write!(f, "\\{c}")?,
            c if c < ' ' => write!(f, "\\u{:04x}", c as u32)?,
            c => write!(f, "{c}")?,
        }
    }
    write!(f, "\"")
}

struct Parser<'a> {
    chars: Peekable<Chars<'a>>,
}

impl Parser<'_> {
    /// The next character that is not a space, without consuming it.
    fn next_token(&mut self) -> Option<char> {
        while self.chars.next_if(|c| c.is_whitespace()).is_some() {}
        self.chars.peek().copied()
    }

    fn expect(&mut self, expected: char) -> Result<(), String> {
        match self.next_token() {
            Some(c) if c == expected => {
                self.chars.next();
                Ok(())
            }
            found => Err(format!("expected {expected} in JSON, found {found:?}")),
        }
    }

    fn value(&mut self) -> Result<Json, String> {
        match self.next_token() {
            Some('{') => {
                let mut entries = BTreeMap::new();
                self.separated('{', '}', |parser| {
                    parser.next_token();
                    let key = parser.text()?;
                    parser.expect(':')?;
                    entries.insert(key, parser.value()?);
                    Ok(())
                })?;
                Ok(Json::Object(entries))
            }
            Some('[') => {
                let mut items = Vec::new();
                self.separated('[', ']', |parser| {
                    items.push(parser.value()?);
                    Ok(())
                })?;
                Ok(Json::List(items))
            }
            Some('"') => self.text().map(Json::Text),
            _ => self.word(),
        }
    }

    fn separated(
        &mut self,
        open: char,
        close: char,
        mut item: impl FnMut(&mut Self) -> Result<(), String>,
    ) -> Result<(), String> {
        self.expect(open)?;
        if self.next_token() == Some(close) {
            return self.expect(close);
        }
        loop {
            item(self)?;
            if self.next_token() == Some(close) {
                return self.expect(close);
            }
            self.expect(',')?;
        }
    }

    fn word(&mut self) -> Result<Json, String> {
        let mut word = String::new();
        while let Some(c) = self
            .chars
            .next_if(|c| c.is_alphanumeric() || "+-.".contains(*c))
        {
            word.push(c);
        }
        match word.as_str() {
            "null" => Ok(Json::Null),
            "true" => Ok(Json::Bool(true)),
            "false" => Ok(Json::Bool(false)),
            _ => (word.parse().map(Json::Int))
                .or_else(|_| word.parse().map(Json::Float))
                .map_err(|_| format!("unexpected {word:?} in JSON")),
        }
    }

    fn text(&mut self) -> Result<String, String> {
        self.expect('"')?;
        // In UTF-16, because JSON escapes some characters as two UTF-16 units.
        let mut units = Vec::new();
        loop {
            match self
                .chars
                .next()
                .ok_or("a text in JSON that does not end")?
            {
                '"' => return String::from_utf16(&units).map_err(|error| error.to_string()),
                '\\' => units.push(self.escaped()?),
                c => units.extend(c.encode_utf16(&mut [0; 2]).iter()),
            }
        }
    }

    fn escaped(&mut self) -> Result<u16, String> {
        let c = self
            .chars
            .next()
            .ok_or("a text in JSON that does not end")?;
        Ok(match c {
            'u' => {
                let digits: String = self.chars.by_ref().take(4).collect();
                u16::from_str_radix(&digits, 16).map_err(|error| error.to_string())?
            }
            'b' => 8,
            'f' => 12,
            'n' => 10,
            'r' => 13,
            't' => 9,
            c => c as u16,
        })
    }
}
