/**
 * For typedoc: gives the class of a service an entry for each member of that service. Effect declares those members
 * in a call after `extends`, which typedoc would only quote as source.
 */
import { Converter, ReflectionKind } from "typedoc"

/** Typedoc calls this. */
export const load = ({ converter }) => {
  const services = new Set()

  converter.on(Converter.EVENT_CREATE_DECLARATION, (context, reflection) => {
    const symbol = context.getSymbolFromReflection(reflection)
    const shape =
      reflection.kindOf(ReflectionKind.Class) && context.checker.getTypeOfSymbol(symbol).getProperty("Service")
    if (shape) {
      services.add(reflection)
      addMembers(context, reflection, shape)
    } else if (reflection.kindOf(ReflectionKind.Property) && services.has(reflection.parent)) {
      useWrittenType(context, reflection, symbol.valueDeclaration)
    }
  })

  converter.on(Converter.EVENT_CREATE_SIGNATURE, (context, signature, declaration) => {
    if (services.has(signature.parent.parent)) {
      for (const [index, parameter] of signature.parameters.entries()) {
        useWrittenType(context.withScope(signature), parameter, declaration?.parameters[index])
      }
    }
  })

  // A program never constructs a service, and the base class only repeats the members.
  converter.on(Converter.EVENT_RESOLVE_BEGIN, ({ project }) => {
    for (const service of services) {
      delete service.extendedTypes
      for (const constructor of service.getChildrenByKind(ReflectionKind.Constructor)) {
        project.removeReflection(constructor)
      }
    }
  })

  converter.on(Converter.EVENT_END, ({ project }) => removeQuotedCalls(project))
}

const addMembers = (context, service, shape) => {
  // Typedoc warns of a member of a class that the instances of that class do not have.
  service.kind = ReflectionKind.TypeLiteral
  for (const member of context.checker.getTypeOfSymbol(shape).getProperties()) {
    context.converter.convertSymbol(context.withScope(service), member)
  }
  service.kind = ReflectionKind.Class
}

/** Shows a type as its declaration names it. The compiler's type would be `string & Brand` instead of `NodeId`. */
const useWrittenType = (context, reflection, declaration) => {
  if (declaration?.type !== undefined && !reflection.flags.isExternal) {
    context.project.removeTypeReflections(reflection.type)
    reflection.type = context.converter.convertType(context.withScope(reflection), declaration.type)
  }
}

/** Removes the notes "Inherited from" and "Overrides" that quote the call after `extends`, of a service or an error. */
const removeQuotedCalls = (project) => {
  for (const reflection of Object.values(project.reflections)) {
    for (const note of ["inheritedFrom", "overwrites"]) {
      if (reflection[note]?.name.includes("(")) {
        delete reflection[note]
      }
    }
  }
}
