/** The entry of guide pages that show runs. Each run is a strip below its command. */
import { render } from "preact"
import type { Said } from "../story/Moment.ts"
import { Headline } from "../story/Player.tsx"
import type { Strip } from "../strip/Strip.ts"
import { StripView } from "../strip/StripView.tsx"

interface Run {
  readonly headline: ReadonlyArray<Said>
  readonly strip: Strip
}

for (const figure of document.querySelectorAll(".run")) {
  const { headline, strip } = JSON.parse(figure.querySelector("script")!.textContent) as Run
  figure.replaceChildren()
  render(
    <>
      <figcaption>
        <Headline said={headline} />
      </figcaption>
      <StripView strip={strip} />
    </>,
    figure
  )
}
