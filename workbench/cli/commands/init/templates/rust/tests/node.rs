//! Starts the node as `glomers test` does, and talks to it.

use std::io::Write;
use std::process::{Command, Stdio};

/// Sends a request to a new node n1 and returns its reply, a line.
fn talk(request: &str) -> String {
    let mut node = Command::new(env!("CARGO_BIN_EXE_node"))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .expect("the node starts");
    let init = r#"{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2"]}"#;
    for body in [init, request] {
        writeln!(
            node.stdin.as_mut().unwrap(),
            r#"{{"src":"c1","dest":"n1","body":{body}}}"#
        )
        .unwrap();
    }
    let output = node.wait_with_output().unwrap();
    String::from_utf8(output.stdout)
        .unwrap()
        .lines()
        .nth(1)
        .expect("a reply")
        .to_string()
}

#[test]
fn echoes() {
    assert!(talk(r#"{"type":"echo","msg_id":2,"echo":"hello"}"#).contains(r#""echo":"hello""#));
}
