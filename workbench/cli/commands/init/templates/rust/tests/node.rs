//! Starts the node, and talks to it without a cluster.

#[allow(dead_code)]
#[path = "../src/json.rs"]
mod json;

use json::Json;
use std::io::{BufRead, BufReader, Write};
use std::process::{Command, Stdio};

/// Sends a request to a new node n0 and returns its reply. Its calls succeed, and every key holds 0.
fn talk(request: &str) -> Json {
    let mut node = Command::new(env!("CARGO_BIN_EXE_node"))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .expect("the node starts");
    let mut input = node.stdin.take().unwrap();
    let mut send = |src: &str, body: &str| writeln!(input, r#"{{"src":"{src}","dest":"n0","body":{body}}}"#).unwrap();
    let mut lines = BufReader::new(node.stdout.take().unwrap()).lines();
    let mut ask = |request: &str| {
        send("c1", request);
        loop {
            let message = Json::parse(&lines.next().expect("a reply").unwrap()).unwrap();
            let body = &message["body"];
            if body["in_reply_to"].as_int().is_some() {
                return body.clone();
            } else if let (Some(id), Some(call)) = (body["msg_id"].as_int(), body["type"].as_str()) {
                let reply = format!(r#"{{"type":"{call}_ok","in_reply_to":{id},"value":0}}"#);
                send(message["dest"].as_str().unwrap(), &reply);
            }
        }
    };
    ask(r#"{"type":"init","msg_id":1,"node_id":"n0","node_ids":["n0"]}"#);
    let reply = ask(request);
    node.kill().unwrap();
    node.wait().unwrap();
    reply
}

#[test]
fn echoes() {
    let reply = talk(r#"{"type":"echo","msg_id":2,"echo":"hello"}"#);
    assert_eq!(reply["echo"].as_str(), Some("hello"));
}
