//! The node. Fill in its handlers.
//!
//! Handlers run on one thread, and others run while one waits in an `.await`. They can use
//!
//! - `node.id`, `node.ids`: the name of this node, and of all nodes
//! - `node.state.borrow_mut()`: what this node remembers
//! - `node.send(dest, body)`: sends a message such as `object([("type", "news".into()), ("value", 7.into())])`
//! - `node.call(dest, body, timeout).await`: sends a request and returns the reply
//! - `node.spawn(async move { … node.sleep(duration).await … })`: does something in the background

mod json;
mod maelstrom;

use json::{object, Json};
use maelstrom::Error;
use std::rc::Rc;

/// What this node remembers.
#[derive(Default)]
struct State {}

type Node = Rc<maelstrom::Node<State>>;

async fn handle(_node: Node, _src: String, body: Json) -> Result<Json, Error> {
    match body["type"].as_str().unwrap_or_default() {
        "init" => Ok(object([])), // the first request: the place to start background work

        "echo" => Ok(object([("echo", body["echo"].clone())])),

        // glomers: each call
        // DESCRIPTION
        // Request: REQUEST
        // Reply:   REPLY
        "sample" => Ok(object([("result", 0.into())])),

        // glomers: end
        other => Err(Error::new(10, format!("{other} is not supported"))),
    }
}

fn main() {
    maelstrom::run(handle);
}
