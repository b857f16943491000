/** The entry of guide pages that show runs. Each run is a strip below its command. */
import { render } from "preact"
import type { Said } from "../../data/Moment.ts"
import { Headline } from "../../views/Player.tsx"
import type { Strip } from "../../data/Strip.ts"
import { StepsView } from "../../views/StepsView.tsx"

interface RunFigure {
  readonly headline: ReadonlyArray<Said>
  readonly strip: Strip
}

for (const figure of document.querySelectorAll(".run")) {
  const { headline, strip } = JSON.parse(figure.querySelector("script")!.textContent) as RunFigure
  figure.replaceChildren()
  render(
    <>
      <figcaption>
        <Headline said={headline} />
      </figcaption>
      <StepsView strip={strip} />
    </>,
    figure
  )
}
