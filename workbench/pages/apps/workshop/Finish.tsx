/** The card after the last challenge. It shows all fourteen challenges, and the visitor can save it. */
import { useRef } from "preact/hooks"
import * as Saved from "./Saved.ts"
import { ids } from "./tasks.ts"

const width = 1200
const height = 630

const x = (index: number): number => 75 + (index * (width - 150)) / (ids.length - 1)

export const Finish = () => {
  const card = useRef<SVGSVGElement>(null)
  const passed = ids.filter((id) => Saved.passed.value.has(id))
  const isAll = passed.length === ids.length
  return (
    <div class="finish">
      <svg ref={card} xmlns="http://www.w3.org/2000/svg" viewBox={`0 0 ${width} ${height}`} role="img">
        <title>
          {passed.length} of {ids.length} Gossip Glomers challenges passed
        </title>
        <rect width={width} height={height} fill="#0a1628" />
        <g font-family="Atkinson Hyperlegible Next Variable, sans-serif" font-weight="700" fill="#fff">
          <text x={60} y={170} font-size={88}>
            {isAll ? "All fourteen." : `${passed.length} of ${ids.length}.`}
          </text>
          <text x={60} y={240} font-size={38} font-weight="400">
            Gossip Glomers, written and broken in a browser
          </text>
          <path d={`M${x(0)} 400H${x(ids.length - 1)}`} stroke="#3d5279" stroke-width={12} />
          {ids.map((id, index) => (
            <g key={id} transform={`translate(${x(index)} 400)`} text-anchor="middle" font-size={24}>
              <circle r={30} fill={passed.includes(id) ? "#ffc917" : "#0a1628"} stroke="#fff" stroke-width={5} />
              <text y={8} fill={passed.includes(id) ? "#0c1f3f" : "#fff"}>
                {id}
              </text>
            </g>
          ))}
          <text x={60} y={560} font-size={32}>
            glomers
          </text>
        </g>
      </svg>
      <p>
        <button class="small" onClick={() => void save(card.current!)}>
          Save this card
        </button>{" "}
        <a href="workbench/docs/clusters.html">Next: many machines</a>
      </p>
    </div>
  )
}

/** Saves a drawing as a PNG. */
const save = async (card: SVGSVGElement): Promise<void> => {
  const image = new Image(width, height)
  image.src = `data:image/svg+xml,${encodeURIComponent(new XMLSerializer().serializeToString(card))}`
  await image.decode()
  const canvas = Object.assign(document.createElement("canvas"), { width, height })
  canvas.getContext("2d")!.drawImage(image, 0, 0, width, height)
  Object.assign(document.createElement("a"), { href: canvas.toDataURL(), download: "glomers.png" }).click()
}
