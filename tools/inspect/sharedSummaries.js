/** For typedoc: gives the second name of an export the summary of that export, and a type the summary of its schema. */
import { Comment, Converter, ReflectionKind } from "typedoc"

/** Typedoc calls this. */
export const load = ({ converter }) => {
  converter.on(Converter.EVENT_END, ({ project }) => {
    for (const type of project.getReflectionsByKind(ReflectionKind.Interface | ReflectionKind.TypeAlias)) {
      const schema = type.parent.children.find((other) => other !== type && other.name === type.name)
      type.comment ??= summaryOf(schema)
    }
    for (const alias of project.getReflectionsByKind(ReflectionKind.Reference)) {
      alias.comment ??= summaryOf(alias.getTargetReflectionDeep())
    }
  })
}

const summaryOf = (reflection) => reflection?.comment && new Comment(reflection.comment.getShortSummary(true))
